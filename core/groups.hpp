// The core's inputs and outputs are declared in groups, one for each party that it talks to. A group exists only at
// compile time: Input and Output are flat variants, so dispatch is a single jump.
#pragma once

#include <concepts>
#include <variant>

namespace zabd::core {

template <class... Types>
struct TypeGroup {
    using Variant = std::variant<Types...>;
    template <class Type>
    static constexpr bool kContains = (std::same_as<Type, Types> || ...);

    /// Declared only, for VariantOf.
    template <class... Others>
    TypeGroup<Types..., Others...> operator+(TypeGroup<Others...>) const;
};

/// One variant of the types of all these groups.
template <class... Groups>
using VariantOf = typename decltype((Groups{} + ...))::Variant;

template <class Type, class InGroup>
concept OneOf = InGroup::template kContains<Type>;

}  // namespace zabd::core
