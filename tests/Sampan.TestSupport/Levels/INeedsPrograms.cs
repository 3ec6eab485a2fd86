namespace Sampan.TestSupport.Levels;

/// <summary>
/// An attribute of tests that need more than the .NET SDK. <see cref="LevelFramework"/> puts them into the slow level.
/// </summary>
public interface INeedsPrograms
{
    /// <summary>Whether the case with these arguments needs other programs.</summary>
    bool NeedsPrograms(IReadOnlyList<object?> arguments) => true;

    /// <summary>Whether the case with these arguments runs with etcd in the place of Sampan's server.</summary>
    bool IsOnEtcd(IReadOnlyList<object?> arguments) => false;
}
