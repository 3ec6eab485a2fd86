namespace Sampan.Analyzers.Library;

/// <summary>What a method of .NET does to a collection.</summary>
internal enum Effect
{
    None,

    /// <summary>It changes the collection.</summary>
    Change,

    /// <summary>It changes the collection exactly if it returns true, as <c>TryAdd</c> does.</summary>
    ChangeIfTrue,

    /// <summary>It may change nothing, and reports that in another way, as <c>RemoveAll</c> does.</summary>
    ChangeIfFound,
}
