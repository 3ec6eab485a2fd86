using Sampan.Base;

namespace Sampan.Json;

/// <summary>What a store or a client does if JSON loses a part of a command, a query or a result.</summary>
/// <param name="Warn">Logs an accepted loss.</param>
/// <param name="Defaults">The defaults of the store or the client.</param>
internal sealed record LossPolicy(Action<string> Warn, ReleaseDefaults Defaults)
{
    /// <summary>Whether a loss is refused unless the set of commands says otherwise.</summary>
    public bool RefusesByDefault => Defaults.Has(DefaultCase.PartialValue);

    /// <summary>Returns whether states and requests are written with the names of enums, and not the numbers.</summary>
    public Func<bool> NamesEnums { get; init; } = () => Defaults.Has(DefaultCase.EnumNames);
}
