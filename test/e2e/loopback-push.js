/**
 * Preloaded into a gateway (`node --require`) to fake the push services. Every host name resolves to a public address, and all TLS
 * connections go to the loopback port PUSH_PORT.
 */
const { Resolver } = require('node:dns/promises');
const tls = require('node:tls');

const { connect } = tls;
Resolver.prototype.resolve4 = async () => ['172.32.0.1'];
Resolver.prototype.resolve6 = async () => [];
tls.connect = () => connect({ host: '127.0.0.1', port: Number(process.env.PUSH_PORT), rejectUnauthorized: false });
