// What the signed-in user may do, so that the page offers no more. The server checks each request all the same.

import { get } from './api.js';
import { isAtOrBelow } from './format.js';

/// `who` is the answer of /api/v1/whoami. Outside a team's tenants, only ACLs decide.
export async function userOf(who) {
    const operator = who.role === 'operator';
    const team = who.role === 'application';
    const { tenants = [] } = team ? await get('/api/v1/tenants', { limit: 1000 }).catch(() => ({})) : {};
    const grantAt = (path) => tenants.find(({ subtree }) => isAtOrBelow(path, subtree))?.access;
    return {
        ...who,
        operator,
        team,
        manages: tenants.some(({ access }) => access === 'manage'),
        mayWrite: (path) => who.can_write && grantAt(path) !== 'read',
        maySetAcl: (path) => who.can_write && (grantAt(path) ?? 'manage') === 'manage',
        maySeePast: (path) => operator || grantAt(path) === 'manage',
    };
}
