#!/bin/sh
# Guess: an object in an S3 bucket survives a PUT with `If-None-Match: *`, and a PUT whose connection ends early.
# So instead: Garage and `rclone serve s3` ignore the condition, answer 200 and replace the object, so a lock that is built on
# it is granted to everybody. After an incomplete PUT, rclone has neither the new object nor the old one. MinIO keeps it both times.
# Seen with Garage 2.2.0, MinIO 2025-01-20, rclone 1.73.3, @aws-sdk/client-s3 3.1200.0:
#   garage: conditional PUT 200, then new; incomplete PUT, then old
#   minio: conditional PUT 412, then old; incomplete PUT, then old
#   rclone: conditional PUT 200, then new; incomplete PUT, then 404
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'kill -9 ${servers-} 2>/dev/null; rm -rf "$work"' EXIT
cd "$work" || exit 2
{ micromamba create -qy -p ./env -c conda-forge garage=2.2.0 minio-server=2025.01.20.14.49.07 rclone=1.73.3 &&
  npm install --prefix . --no-audit --no-fund @aws-sdk/client-s3@3.1200.0; } >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the packages"; exit 2; }
id=GK$(printf '%024d' 1) secret=$(printf '%064d' 2)
export HOME="$work" PATH="$work/env/bin:$PATH" AWS_ACCESS_KEY_ID="$id" AWS_SECRET_ACCESS_KEY="$secret" GARAGE_CONFIG_FILE=garage.toml
cat >garage.toml <<END
metadata_dir = "$work/garage/meta"
data_dir = "$work/garage/data"
replication_factor = 1
rpc_bind_addr = "127.0.0.1:18401"
rpc_public_addr = "127.0.0.1:18401"
rpc_secret = "$secret"
[s3_api]
s3_region = "us-east-1"
api_bind_addr = "127.0.0.1:18400"
END
mkdir -p minio/test rclone/test
garage server >garage.log 2>&1 &
servers=$!
MINIO_ROOT_USER=$id MINIO_ROOT_PASSWORD=$secret MINIO_BROWSER=off MINIO_UPDATE=off minio server --address 127.0.0.1:18410 minio >minio.log 2>&1 &
servers="$servers $!"
rclone serve s3 --addr 127.0.0.1:18420 --auth-key "$id,$secret" rclone >rclone.log 2>&1 &
servers="$servers $!"
for _ in $(seq 60); do garage status >/dev/null 2>&1 && break; sleep 1; done
{ garage layout assign -z a -c 1G "$(garage node id -q | cut -c1-16)" && garage layout apply --version 1 && garage bucket create test &&
  garage key import --yes "$id" "$secret" && garage bucket allow --read --write test --key "$id"; } >setup.log 2>&1 ||
  { tail -3 setup.log; echo "could not set Garage up"; exit 2; }

cat >try.js <<'END'
const { GetObjectCommand, PutObjectCommand, S3Client } = require('@aws-sdk/client-s3');
const { once } = require('node:events');
const net = require('node:net');
const { setTimeout: sleep } = require('node:timers/promises');
const clientOf = (port) => new S3Client({
  endpoint: `http://127.0.0.1:${port}`, forcePathStyle: true, region: 'us-east-1', maxAttempts: 1, requestChecksumCalculation: 'WHEN_REQUIRED',
});
const statusOf = (answer) => answer.$metadata?.httpStatusCode;
const put = (port, Key, word, more) =>
  clientOf(port).send(new PutObjectCommand({ Bucket: 'test', Key, Body: word.repeat(500_000), ...more })).then(statusOf, statusOf);
const get = (port, Key) =>
  clientOf(port).send(new GetObjectCommand({ Bucket: 'test', Key })).then(async ({ Body }) => (await Body.transformToString()).slice(0, 3), statusOf);

/** A link that fails after a third of the upload. */
async function failingLinkTo(port) {
  const link = net.createServer((client) => {
    const server = net.connect(port, '127.0.0.1');
    for (const socket of [client, server]) socket.on('error', () => {});
    server.pipe(client);
    client.on('data', (data) => (client.bytesRead < 500_000 ? server.write(data) : server.end()));
  });
  await once(link.listen(0, '127.0.0.1'), 'listening');
  return link.address().port;
}

(async () => {
  for (const [name, port] of [['garage', 18400], ['minio', 18410], ['rclone', 18420]]) {
    for (let tries = 0; (await put(port, 'a', 'old')) !== 200 || (await put(port, 'b', 'old')) !== 200; tries += 1) {
      if (tries > 60) process.exit(2);
      await sleep(1000);
    }
    const conditional = await put(port, 'a', 'new', { IfNoneMatch: '*' });
    await put(await failingLinkTo(port), 'b', 'new');
    await sleep(1000);
    console.log(`${name}: conditional PUT ${conditional}, then ${await get(port, 'a')}; incomplete PUT, then ${await get(port, 'b')}`);
  }
  process.exit();
})();
END
seen=$(node --no-warnings try.js) || { echo "could not reach the servers"; exit 2; }
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
