/** Single sign-on (ADR 56). */
import { feature } from '../feature';
import { EmailAddresses, Identities, IdentityProvider } from '../identity-state';

export const identities = feature({ tables: [IdentityProvider, Identities, EmailAddresses] });
