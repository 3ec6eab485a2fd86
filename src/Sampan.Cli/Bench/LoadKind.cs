namespace Sampan.Cli.Bench;

/// <summary>The requests that clients send.</summary>
internal enum LoadKind
{
    /// <summary>Put random keys.</summary>
    Put = 0,

    /// <summary>Get random keys.</summary>
    Get = 1,

    /// <summary>Nine gets for each put.</summary>
    Mixed = 2,

    /// <summary>Get the first 100 keys and the number of all keys.</summary>
    Page = 3,
}
