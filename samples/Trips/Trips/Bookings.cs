using System.Collections.Concurrent;
using Sampan;

// Stands in for the databases of other services, which would have transactional steps (see samples/Bank).
public sealed class Bookings
{
    private readonly ConcurrentDictionary<(string Saga, string Step), string> _all = new();

    public IEnumerable<string> All => _all.Select(one => $"{one.Key.Step}: {one.Value}").Order();

    // A repeated or late call changes nothing.
    public string Book(SagaCall call, string booking) => _all.GetOrAdd((call.Saga, call.Step), booking);

    public string Cancel(SagaCall call) => _all[(call.Saga, call.Step)] = "canceled";
}
