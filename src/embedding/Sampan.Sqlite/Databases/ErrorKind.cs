namespace Sampan.Databases;

/// <summary>What an error of SQLite means for a replica.</summary>
internal enum ErrorKind
{
    /// <summary>The statement is wrong. The group stops until the application is corrected.</summary>
    Mistake,

    /// <summary>The data is not allowed. All replicas refuse the command.</summary>
    Refusal,

    /// <summary>The storage of this replica has failed. It pauses, and applies the command again.</summary>
    Storage,
}
