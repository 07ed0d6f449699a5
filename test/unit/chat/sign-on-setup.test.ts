/** Tests a change of the single sign-on issuer, and what the servers report about single sign-on to `synod doctor`. */
import { hasAccess } from '../../../src/chat/rules/visibility';
import { keyFor } from '../../support/people';
import { runQuery } from './queries';
import { checking, issuer as OLD, RULES, vouching } from './vouching';
import { ALICE, id, restored, verdicts, World } from './world';

const GATEWAY = id(0xd00);
const MARIA = id(1);
const DAN = id(2);
const PHONE = id(3);
const OTHER = id(4);
const NEW = 'https://new.example.org';

/** Maria and Dan have signed in at the old issuer, and Dan was removed. */
class Chat extends World {
  issuer = OLD;

  constructor() {
    super({ sessions: 30, people: 20 });
    this.governedBy(ALICE, { gatewayKey: keyFor(GATEWAY) }).open(ALICE, 'alice');
    this.open(GATEWAY, '', { visit: 'reading' });
    this.moveTo(OLD);
    this.signIn('maria', MARIA);
    this.signIn('dan', DAN);
    this.does(ALICE, { type: 'remove-person', who: 'dan', text: '' });
  }

  moveTo(issuer: string): void {
    this.issuer = issuer;
    this.apply({ type: 'sign-in-rules', rules: { ...RULES, issuer } });
  }

  accept(sameAs: string) {
    return verdicts(this.does(ALICE, { type: 'accept-issuer', sameAs }));
  }

  /** Signs in through single sign-on, and returns the nick that the device gets, or the refusal. */
  signIn(name: string, session: string, subject = name, token = 'token'): string {
    const more = { issuer: this.issuer, email: `${name}@example.org`, token };
    const { outcomes } = this.does(GATEWAY, vouching(subject, session, more));
    return outcomes[0]?.refusal?.message ?? this.state.nickOf(this.state.personOf(keyFor(session)));
  }

  refuseMariaTwice(): void {
    for (const _ of [1, 2]) {
      this.timeMs += RULES.checkIntervalMs;
      this.does(GATEWAY, ...checking('maria', 'revoked').map((command) => ({ ...command, issuer: this.issuer })));
    }
  }

  get health() {
    return runQuery(restored(this.state), keyFor(GATEWAY), 'sign-on-health');
  }
}

test.each([[[NEW]], [['', NEW]]])(
  'after the single sign-on issuer was changed to %j without confirmation, sign-ins are refused until the old issuer is back',
  (issuers) => {
    const chat = new Chat();
    for (const issuer of issuers) chat.moveTo(issuer);
    expect(chat.accept('https://typo.example.org')).toEqual(['not-allowed']);
    expect(chat.signIn('eve', OTHER)).toMatch(/has changed/);
    expect(chat.health).toMatchObject([{ undecided: [OLD], linked: 1, checked: 0 }]);
    chat.moveTo(OLD);
    expect(chat.signIn('maria', PHONE)).toBe('maria');
  },
);

test('if an admin confirms that the new issuer has the same user IDs, people keep their accounts, and the next change needs a new confirmation', () => {
  const chat = new Chat();
  chat.moveTo(NEW);
  chat.accept(OLD);
  const attempt = { key: keyFor(PHONE), attempt: '', issuer: NEW };
  expect(runQuery(chat.state, keyFor(GATEWAY), 'may-vouch', attempt)).toEqual([{ issuerOfLinks: OLD }]);
  expect([chat.signIn('maria', PHONE), chat.signIn('dan', OTHER)]).toEqual(['maria', expect.stringMatching(/removed/)]);
  chat.refuseMariaTwice();
  expect(hasAccess(chat.state, keyFor(MARIA))).toBe(false);
  chat.moveTo('https://third.example.org');
  expect(chat.health).toMatchObject([{ undecided: [OLD] }]);
});

test('nobody is suspended if the new issuer refuses the refresh tokens of the old one', () => {
  const chat = new Chat();
  chat.timeMs += 1000;
  chat.moveTo(NEW);
  chat.accept(OLD);
  chat.refuseMariaTwice();
  expect([hasAccess(chat.state, keyFor(MARIA)), chat.health]).toMatchObject([true, [{ checked: 0 }]]);
});

test('if the new issuer has different user IDs, a known email address gets no second account, and a removed person stays locked out', () => {
  const chat = new Chat();
  chat.moveTo(NEW);
  chat.accept('');
  expect(chat.signIn('maria', PHONE, '17')).toMatch(/belongs to the account maria.*link it/);
  expect(chat.signIn('dan', OTHER, '18')).toMatch(/removed/);
  expect(chat.signIn('eve', OTHER)).toBe('eve');
});

test('the single sign-on health report shows only the latest refused sign-in, and counts a person without a refresh token as not checked', () => {
  const chat = new Chat();
  chat.signIn('eve', OTHER, 'eve', '');
  for (const lack of ['one claim', 'another']) chat.does(GATEWAY, { type: 'report-refusal', lack });
  expect(chat.health).toEqual([{ linked: 2, checked: 1, undecided: [], lack: 'another', at: chat.state.time }]);
});
