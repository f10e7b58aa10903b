#include "core/inspect/namespace_loads.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace zabd::core {
namespace {

bool fits_label(std::string_view name) {
    const auto plain = [](char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' ||
               c == '.';
    };
    return !name.empty() && name.size() <= NamespaceCounter::kNameBytesMax && std::ranges::all_of(name, plain);
}

}  // namespace

NamespaceLoad& NamespaceCounter::of(std::string_view path, const znode::Tree& tree) {
    if (!path.starts_with('/')) return others_;
    const auto top = path.substr(0, path.find('/', 1));
    const auto name = top.substr(1);
    if (const auto found = named_.find(name); found != named_.end()) return found->second;
    if (named_.size() == kNamesMax && std::exchange(may_sweep_, false)) {
        std::erase_if(named_, [&](const auto& entry) {
            const bool deleted = tree.find("/" + entry.first) == nullptr;
            if (deleted) swept_ += entry.second;
            return deleted;
        });
    }
    if (named_.size() == kNamesMax || !fits_label(name) || tree.find(top) == nullptr) return others_;
    return named_[std::string(name)];
}

NamespaceLoads NamespaceCounter::all(bool named) const {
    auto loads = named ? named_ : NamespaceLoads{};
    auto& others = loads[std::string(kOtherNamespaces)] = others_;
    if (named) return loads;
    others += swept_;
    for (const auto& [name, load] : named_) others += load;
    return loads;
}

}  // namespace zabd::core
