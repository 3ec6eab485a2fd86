namespace Sampan.TestSupport.Processes;

/// <summary>What can happen to a topic that clients use.</summary>
public enum TopicHistory
{
    /// <summary>Its cluster is restored from a backup with messages.</summary>
    Restored,

    /// <summary>It is deleted under a running consumer, and created again without messages.</summary>
    Recreated,

    /// <summary>It is compacted once, and keeps the latest message of each key.</summary>
    Compacted,
}
