#!/bin/sh
# Guess: in an S3 bucket, keys are independent strings, and a listing has them in the order of their bytes.
# So instead: SeaweedFS keeps keys as paths. Writing `db/wal` succeeds, and takes the object `db` out of all listings. In the other
# order the second write fails with 500. A listing is sorted folder by folder, so `a/1` comes before `a-1`, and a client that
# continues with StartAfter=a-1 never sees `a/1`, although that key is greater.
# Seen with SeaweedFS 4.18, @aws-sdk/client-s3 3.1200.0:
#   put db, then db/wal: ok ok; listed: db/wal
#   put db/wal, then db: ok 500; listed: db/wal
#   order: a/1 a-1 a0
#   after a-1: a0
set -u
expected=$(sed -n 's/^#   //p' "$0")
work=$(mktemp -d) || exit 2
trap 'kill -9 ${weed-} 2>/dev/null; rm -rf "$work"' EXIT
cd "$work" || exit 2
{ micromamba create -qy -p ./env -c conda-forge seaweedfs=4.18 &&
  npm install --prefix . --no-audit --no-fund @aws-sdk/client-s3@3.1200.0; } >install.log 2>&1 ||
  { tail -3 install.log; echo "could not install the packages"; exit 2; }
mkdir data
echo '{"identities":[{"name":"a","credentials":[{"accessKey":"id","secretKey":"secret"}],"actions":["Admin"]}]}' >s3.json
env/bin/weed server -dir=data -ip=127.0.0.1 -ip.bind=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=16 -volume.max=50 \
  -master.port=19333 -volume.port=18080 -filer.port=18888 -s3 -s3.port=18333 -s3.port.iceberg=0 -s3.config=s3.json >weed.log 2>&1 &
weed=$!

cat >try.js <<'END'
const { CreateBucketCommand, ListObjectsV2Command, PutObjectCommand, S3Client } = require('@aws-sdk/client-s3');
const { setTimeout: sleep } = require('node:timers/promises');
const client = new S3Client({
  endpoint: 'http://127.0.0.1:18333', forcePathStyle: true, region: 'us-east-1', maxAttempts: 1,
  credentials: { accessKeyId: 'id', secretAccessKey: 'secret' }, requestChecksumCalculation: 'WHEN_REQUIRED',
});
const put = (Key) => client.send(new PutObjectCommand({ Bucket: 'test', Key, Body: 'content' })).then(() => 'ok', (error) => error.$metadata.httpStatusCode);
async function list(Prefix, StartAfter) {
  const { Contents = [] } = await client.send(new ListObjectsV2Command({ Bucket: 'test', Prefix, StartAfter }));
  return Contents.map(({ Key }) => Key.slice(Prefix.length)).join(' ');
}
(async () => {
  for (let tries = 0; (await client.send(new CreateBucketCommand({ Bucket: 'test' })).catch(() => {}), await put('ready')) !== 'ok'; tries += 1) {
    if (tries > 120) process.exit(2);
    await sleep(1000);
  }
  console.log(`put db, then db/wal: ${await put('1/db')} ${await put('1/db/wal')}; listed: ${await list('1/')}`);
  console.log(`put db/wal, then db: ${await put('2/db/wal')} ${await put('2/db')}; listed: ${await list('2/')}`);
  for (const key of ['a-1', 'a/1', 'a0']) await put(`3/${key}`);
  console.log(`order: ${await list('3/')}\nafter a-1: ${await list('3/', '3/a-1')}`);
})();
END
seen=$(node --no-warnings try.js) || { tail -3 weed.log; echo "could not reach SeaweedFS"; exit 2; }
echo "$seen"
[ "$seen" = "$expected" ] && echo "still so" || { echo "changed"; exit 1; }
