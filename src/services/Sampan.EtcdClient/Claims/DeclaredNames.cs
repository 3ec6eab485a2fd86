namespace Sampan.Claims;

/// <summary>The names that an application declares. Each package adds its own, as it would configure options.</summary>
internal sealed class DeclaredNames
{
    /// <summary>The names.</summary>
    public HashSet<DeclaredName> All { get; } = [];
}
