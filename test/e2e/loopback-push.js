/** Loaded before a gateway (`node --require`), it gives every name a public address, and leads all TLS to the port PUSH_PORT on loopback. */
const { Resolver } = require('node:dns/promises');
const tls = require('node:tls');

const { connect } = tls;
Resolver.prototype.resolve4 = async () => ['172.32.0.1'];
Resolver.prototype.resolve6 = async () => [];
tls.connect = () => connect({ host: '127.0.0.1', port: Number(process.env.PUSH_PORT), rejectUnauthorized: false });
