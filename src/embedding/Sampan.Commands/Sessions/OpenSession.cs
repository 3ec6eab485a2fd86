namespace Sampan.Sessions;

/// <summary>
/// The caller's side of a session: numbers commands, and knows which answers are missing. Any thread.
/// </summary>
internal sealed class OpenSession
{
    // Guards the fields below.
    private readonly Lock _gate = new();

    // Answered commands above the lowest unanswered one.
    private readonly HashSet<ulong> _answered = [];
    private ulong _last;
    private ulong _unanswered;

    /// <summary>A session that the group knows by this ID, and the number of its first command.</summary>
    public OpenSession(ulong id, ulong first = 1) => (Id, _last, _unanswered) = (id, first - 1, first);

    /// <summary>The ID.</summary>
    public ulong Id { get; }

    /// <summary>
    /// Numbers the next command, which is unanswered until <see cref="End"/>. False if its number would be too far
    /// above the lowest unanswered one: groups keep a limited number of results.
    /// </summary>
    public bool TryBegin(ulong distanceMax, out SessionPosition position)
    {
        lock (_gate)
        {
            var isNear = _last + 1 - _unanswered < distanceMax;
            position = isNear ? new SessionPosition(Id, ++_last, _unanswered) : default;
            return isNear;
        }
    }

    /// <summary>
    /// The caller has an answer, or does not wait for it anymore. The group then forgets the result.
    /// </summary>
    public void End(ulong sequence)
    {
        lock (_gate)
        {
            if (sequence != _unanswered)
            {
                _answered.Add(sequence);
                return;
            }

            _unanswered++;
            while (_answered.Remove(_unanswered))
            {
                _unanswered++;
            }
        }
    }
}
