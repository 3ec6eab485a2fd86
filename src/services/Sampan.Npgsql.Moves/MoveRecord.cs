namespace Sampan.Npgsql.Moves;

/// <summary>What the cluster stores about a move, from before its first change until it ends or is aborted.</summary>
internal sealed record MoveRecord
{
    /// <summary>The format that this version reads and writes.</summary>
    public const int CurrentFormat = 1;

    /// <summary>The number of the format.</summary>
    public required int Format { get; init; }

    /// <summary>The server that the shard leaves.</summary>
    public required string Source { get; init; }

    /// <summary>The server that gets the shard.</summary>
    public required string Target { get; init; }

    /// <summary>The administrator who started the latest command for the move.</summary>
    public required string Author { get; init; }

    /// <summary>When that command began the move, or continued it.</summary>
    public required DateTimeOffset Time { get; init; }
}
