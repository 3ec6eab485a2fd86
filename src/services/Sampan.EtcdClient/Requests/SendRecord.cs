namespace Sampan.Requests;

/// <summary>
/// What has happened to all sends of an HTTP request. It is an option of the request, and <see cref="SendTracker"/>
/// writes it. Any thread, because the copies of a hedged request share it.
/// </summary>
internal sealed class SendRecord
{
    private static readonly HttpRequestOptionsKey<SendRecord> _key = new("Sampan.SendRecord");

    // The record of the whole request, if this one covers only one attempt.
    private readonly SendRecord? _outer;

    // Guards the fields below.
    private readonly Lock _gate = new();
    private int _sends;
    private int _unsent;
    private bool _isAnswered;
    private bool _hasEffect;

    private SendRecord(SendRecord? outer)
    {
        _outer = outer;
        _hasEffect = outer?.HasEffect == true;
    }

    /// <summary>Whether a service must not get the request twice. A redirect to a GET does not change that.</summary>
    public bool HasEffect
    {
        get
        {
            lock (_gate)
            {
                return _hasEffect;
            }
        }
    }

    /// <summary>The furthest that a send has come; null before the first one. A running send is unknown.</summary>
    public SendResult? Result
    {
        get
        {
            lock (_gate)
            {
                if (_sends == 0)
                {
                    return null;
                }

                if (_isAnswered)
                {
                    return SendResult.Answered;
                }

                return _unsent == _sends ? SendResult.NotSent : SendResult.Unknown;
            }
        }
    }

    /// <summary>Whether another send cannot cause an effect twice.</summary>
    public bool MayRepeat => !HasEffect || Result == SendResult.NotSent;

    /// <summary>Returns the record of a request; null if no handler is interested in its sends.</summary>
    public static SendRecord? Find(HttpRequestMessage request) =>
        request.Options.TryGetValue(_key, out var record) ? record : null;

    /// <summary>Returns the record of a request, and adds it if it is missing.</summary>
    /// <param name="request">The request.</param>
    /// <param name="hasEffect">Whether the request has an effect even if its method only reads.</param>
    public static SendRecord Ensure(HttpRequestMessage request, bool hasEffect = false)
    {
        var record = Find(request) ?? new SendRecord(outer: null);
        request.Options.Set(_key, record);
        lock (record._gate)
        {
            record._hasEffect |= hasEffect || !SendRules.OnlyReads(request.Method);
        }

        return record;
    }

    /// <summary>Adds a record of the sends until <see cref="EndAttempt"/>. They count for the request too.</summary>
    public static SendRecord BeginAttempt(HttpRequestMessage request)
    {
        var record = new SendRecord(Ensure(request));
        request.Options.Set(_key, record);
        return record;
    }

    /// <summary>Gives the request its own record back.</summary>
    public void EndAttempt(HttpRequestMessage request) => request.Options.Set(_key, _outer ?? this);

    /// <summary>Counts a send that begins.</summary>
    public void Begin()
    {
        lock (_gate)
        {
            _sends++;
        }

        _outer?.Begin();
    }

    /// <summary>Notes the result of a send that has begun.</summary>
    public void End(SendResult result)
    {
        lock (_gate)
        {
            _unsent += result == SendResult.NotSent ? 1 : 0;
            _isAnswered |= result == SendResult.Answered;
        }

        _outer?.End(result);
    }
}
