using Confluent.Kafka;
using Producer = Confluent.Kafka.IProducer<byte[]?, byte[]?>;

namespace Sampan.Messaging;

/// <summary>
/// A producer that is built at its first use, and again after a fatal error, because librdkafka then refuses all
/// further messages. It is also replaced after its certificates were renewed. Any thread.
/// </summary>
internal sealed class SharedProducer(Func<ProducerBuilder<byte[]?, byte[]?>> describe, ClientRenewal renewal)
    : IDisposable
{
    // Guards all fields.
    private readonly Lock _gate = new();

    // The running calls of each producer. A replaced producer is disposed after its last call, which would never
    // complete otherwise.
    private readonly Dictionary<Producer, int> _calls = [];
    private Producer? _current;
    private bool _isDisposed;

    /// <summary>Sends a message, and waits for its acknowledgment.</summary>
    public async Task SendAsync(string topic, Message<byte[]?, byte[]?> message, CancellationToken stop)
    {
        var producer = Take();
        try
        {
            await producer.ProduceAsync(topic, message, stop).ConfigureAwait(false);
        }
        finally
        {
            Release(producer);
        }
    }

    /// <summary>Runs work with one producer, which is not disposed meanwhile.</summary>
    public async Task<T> UseAsync<T>(Func<Producer, Task<T>> work)
    {
        var producer = Take();
        try
        {
            return await work(producer).ConfigureAwait(false);
        }
        finally
        {
            Release(producer);
        }
    }

    /// <summary>Calls a function with the producer.</summary>
    public T Use<T>(Func<Producer, T> call)
    {
        var producer = Take();
        try
        {
            return call(producer);
        }
        finally
        {
            Release(producer);
        }
    }

    /// <summary>Refuses further calls. The producer is disposed when the running ones have completed.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            (_current, _isDisposed) = (null, true);
        }

        Release(used: null);
    }

    private Producer Take()
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            var isBusy = _current is not null && _calls[_current] > 0;
            _current = renewal.TryRenew(Build, isBusy) ?? _current ?? Build();
            _calls[_current] = _calls.GetValueOrDefault(_current) + 1;
            return _current;
        }
    }

    private Producer Build() => describe().SetErrorHandler(OnError).Build();

    // The exception of a call does not tell whether its error is fatal. This runs on the producer's own thread, which
    // cannot dispose it. The client logs its errors itself.
    private void OnError(Producer producer, Error error)
    {
        lock (_gate)
        {
            _current = error.IsFatal && producer == _current ? null : _current;
        }
    }

    private void Release(Producer? used)
    {
        List<Producer>? unused = null;
        lock (_gate)
        {
            if (used is not null)
            {
                _calls[used]--;
            }

            foreach (var (producer, calls) in _calls)
            {
                if (calls == 0 && producer != _current)
                {
                    _calls.Remove(producer);
                    (unused ??= []).Add(producer);
                }
            }
        }

        unused?.ForEach(producer => producer.Dispose());
    }
}
