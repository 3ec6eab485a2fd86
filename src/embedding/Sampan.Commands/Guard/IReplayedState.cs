using Sampan.Json;

namespace Sampan.Guard;

/// <summary>A state that a <see cref="ReplayCheck"/> examines.</summary>
internal interface IReplayedState
{
    /// <summary>Returns its digest, which is empty if the state cannot be saved.</summary>
    StateDigest Digest();

    /// <summary>Whether two more replays agree with each other; null if the state is too large to try.</summary>
    bool? IsRepeatable();
}
