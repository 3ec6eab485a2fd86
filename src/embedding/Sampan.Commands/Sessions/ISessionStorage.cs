namespace Sampan.Sessions;

/// <summary>Stores the sessions and IDs of a state on disk. Only the thread that applies commands uses it.</summary>
internal interface ISessionStorage
{
    /// <summary>The IDs.</summary>
    ICommandIds Ids { get; }

    /// <summary>A session has ended.</summary>
    void OnEnded(ulong session);

    /// <summary>Applies the entry of <see cref="RequestFormat.EncodeExpansion"/>.</summary>
    void Expand();
}
