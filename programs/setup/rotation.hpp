// How `zabd join` puts a bundle's new secrets and keys in force on a running ensemble, and ends the former ones.
//
//   1. The ensemble records the new super user's password (znode/super_password.hpp). All members then accept both.
//   2. This member's token file gets the new token beside the old, and loses the old once the server accepts the new.
//   3. The join that finds no member without the new token revokes the roster's retired secrets. A member that is down
//      does not delay that: it learns of it before it serves, and its own join needs only the new password.
//
// The steps keep no state of their own, so a join may be killed and repeated.
#pragma once

#include "programs/setup/bundle.hpp"

#include <ostream>
#include <string>

namespace zabd::setup {

/// Step 1. `former_login` is "super:PASSWORD". The new password is tried too, because step 3 may be over.
Result<void> introduce_super_password(const Bundle& bundle, const wire::EnsembleLines& members,
                                      const std::string& former_login);
/// Step 2: waits for this member's server. Also succeeds if it does not serve.
Result<void> await_token(const Bundle& bundle, const std::string& token);

/// Step 1, for a server that has started with the new password, and so may be the only one that accepts it.
Result<void> share_super_password(const Bundle& bundle);
/// Step 3. It also revokes retired keys, but that of a member only on that member.
Result<void> revoke_retired(const Bundle& bundle, const wire::EnsembleLines& members, std::ostream& out);
/// Lets the ensemble list the bundles' certificates, with their expiry.
Result<void> record_certificates(const Bundle& bundle, const wire::EnsembleLines& members);

}  // namespace zabd::setup
