namespace Sampan.Members;

/// <summary>What a store does when it is asked to create a group.</summary>
internal enum FoundingStep
{
    /// <summary>The group exists, so nothing is created.</summary>
    Use = 0,

    /// <summary>The store claims the number, and asks the first voters to create their replicas.</summary>
    Found = 1,

    /// <summary>A store that does not answer may have the group.</summary>
    Wait = 2,

    /// <summary>The group was deleted, and its number cannot be used again.</summary>
    Refuse = 3,
}
