// The sign-in form for a token, or user and password.

import { useToken, usePassword } from './api.js';
import { h } from './dom.js';

/// `trouble`: why the last credentials were refused, or null. `done` is called after new credentials were stored; they
/// are not checked yet. If the page can be read without credentials, `goBack` returns to it. `hint`: where the token is.
export function signIn(trouble, done, { goBack = null, hint = null } = {}) {
    const token = h('input', {
        type: 'password',
        name: 'token',
        autocomplete: 'current-password',
        spellcheck: 'false',
        autofocus: true,
    });
    const user = h('input', { type: 'text', name: 'user', autocomplete: 'username', spellcheck: 'false' });
    const password = h('input', { type: 'password', name: 'password', autocomplete: 'current-password' });
    const by_token = h('label', 'Token', token);
    const by_password = h('div.stack', { hidden: true }, h('label', 'User', user), h('label', 'Password', password));
    const way = (text, checked, choose) =>
        h('label.choice', h('input', { type: 'radio', name: 'way', checked, on: { change: choose } }), text);
    const choose = (with_token) => {
        by_token.hidden = !with_token;
        by_password.hidden = with_token;
        (with_token ? token : user).focus();
    };
    const submit = (event) => {
        event.preventDefault();
        if (!by_token.hidden && token.value.trim()) useToken(token.value.trim());
        else if (!by_password.hidden && user.value) usePassword(user.value, password.value);
        else return;
        done();
    };
    const form = h(
        'form.sign-in',
        { 'aria-label': 'Sign in', on: { submit } },
        h('div.brand', h('span.mark'), h('span', 'zabd')),
        h(
            'p',
            goBack ? 'Making changes requires credentials. ' : 'This server requires credentials. ',
            h('span.quiet', location.host),
        ),
        trouble ? h('div.error-box', { role: 'alert' }, trouble) : null,
        h(
            'div.choices',
            way('Token', true, () => choose(true)),
            way('User and password', false, () => choose(false)),
        ),
        by_token,
        by_password,
        h('p.hint', 'An operator gives you a token of your own with ', h('code', 'zabctl credential issue'), '.'),
        hint ? h('p.hint.token-place', hint) : null,
        h('button.primary', { type: 'submit' }, 'Sign in'),
        goBack ? h('button', { type: 'button', on: { click: goBack } }, 'Continue read-only') : null,
        h('p.hint', 'The credentials are kept until you sign out or close this tab.'),
    );
    queueMicrotask(() => token.focus());
    return h('div.start', form);
}
