using System.Globalization;
using Google.Protobuf;
using Sampan.Base;
using Sampan.Etcd.Machine.Keys;
using Sampan.Etcd.Machine.Watches;
using Sampan.Mvcc;
using Sampan.Protocol.Etcd;
using Sampan.Protocol.Mvcc;
using Filter = Sampan.Protocol.Etcd.WatchCreateRequest.Types.FilterType;

namespace Sampan.Etcd.Machine.Tests.Watches;

/// <summary>
/// Purpose: every watcher gets each event once and in order, whatever it watches and however slowly its client reads.
/// Limits are small, so that watchers fall behind and read recent revisions and the history.
/// </summary>
public sealed class RandomWatchTests
{
    private const int Steps = 3_000;

    [Theory]
    [MemberData(nameof(DeterminismTests.Seeds), MemberType = typeof(DeterminismTests))]
    public void Every_watcher_gets_each_event_once_and_in_order(ulong seed)
    {
        var run = new Run(seed);
        for (var step = 0; step < Steps; step++)
        {
            run.Step();
        }

        run.Finish();
    }

    private sealed class Run
    {
        private readonly Prng _prng;
        private readonly RandomCommands _commands;
        private readonly TableUnderTest _table;
        private readonly List<Event> _history = [];
        private readonly Dictionary<WatchStream, Clients> _streams = [];
        private MvccView? _view;
        private HistorySearch? _search;
        private int _ended;
        private int _compacted;

        public Run(ulong seed)
        {
            _prng = new Prng(seed);
            _commands = new RandomCommands(seed);
            _table = new TableUnderTest(new WatchOptions
            {
                Seed = seed,
                StreamBytesMax = 1_000,
                RecentRevisionsMax = 1 + _prng.NextBelow(20),
                RecentBytesMax = 400,
                MissedChangesMax = 5,
                MissedChangesTotal = 20,
            });
        }

        public void Step()
        {
            switch (_prng.NextBelow(12))
            {
                case 0 when _streams.Count < 4:
                    _streams.Add(_table.Table.Open(), new Clients());
                    break;
                case 0 when _prng.Chance(1, 20):
                    var closed = Draw();
                    _table.Table.Close(closed);
                    _streams.Remove(closed);
                    break;
                case 1 or 2 when _streams.Count > 0:
                    Create(Draw());
                    break;
                case 3 when _streams.Count > 0 && _prng.Chance(1, 3):
                    TableUnderTest.Cancel(Draw(), _prng.NextBelow(8));
                    break;
                case 4 when _streams.Count > 0:
                    TableUnderTest.RequestProgress(Draw());
                    break;
                case 5 or 6 when _streams.Count > 0:
                    Read(Draw(), _prng.NextBelow(1_000));
                    break;
                case 7:
                    Search();
                    break;
                default:
                    _table.LosesChanges = _prng.Chance(1, 40);
                    Apply();
                    break;
            }
        }

        public void Finish()
        {
            if (_search is not null)
            {
                Search();
            }

            foreach (var (stream, clients) in _streams)
            {
                TableUnderTest.RequestProgress(stream);
                Check(stream, _table.ReadAll(stream));
                Assert.Equal(0, stream.BehindCount);
                foreach (var client in clients.Live.Values)
                {
                    // The last events have arrived too.
                    client.Check(_history, _table.Table.Revision);
                }
            }

            Assert.True(_ended > 20 && _compacted > 0, $"{_ended} watchers ended, {_compacted} by compactions");
        }

        private WatchStream Draw() => _streams.Keys.ElementAt(_prng.NextBelow(_streams.Count));

        private void Apply()
        {
            var before = _table.Table.Revision;
            _table.Machine.Apply(_commands.Next());
            if (_table.Table.Revision > before)
            {
                using var view = _table.Machine.Freeze();
                var versions = new List<KeyVersion>();
                view.Changes(KeyRange.All, before + 1, new ChangeLimits(1_000, 1 << 20), versions, out _);
                _history.AddRange(versions.Select(version => Event(version, view)));
            }
        }

        private static Event Event(KeyVersion version, MvccView view)
        {
            var found = new List<KeyVersion>();
            if (version.CreateRevision != version.ModRevision)
            {
                view.Range(KeyRange.Of(version.Key.Span), version.ModRevision - 1, 1, found, out _);
            }

            return new Event
            {
                Type = version.IsTombstone ? Protocol.Mvcc.Event.Types.EventType.Delete : default,
                Kv = RangeRequests.ToKeyValue(version, withValue: true),
                PrevKv = found is [var previous] ? RangeRequests.ToKeyValue(previous, withValue: true) : null,
            };
        }

        private void Create(WatchStream stream)
        {
            var key = string.Create(CultureInfo.InvariantCulture, $"k{_prng.NextBelow(20)}");
            var request = new WatchCreateRequest
            {
                Key = ByteString.CopyFromUtf8(key),
                RangeEnd = _prng.NextBelow(4) switch
                {
                    0 => ByteString.CopyFrom(0),
                    1 => ByteString.CopyFromUtf8("k5"),
                    _ => ByteString.Empty,
                },
                StartRevision = _prng.Chance(1, 2)
                    ? 0
                    : 1 + (long)_prng.NextBelow((ulong)_table.Table.Revision + 5),
                WatchId = _prng.NextBelow(8),
                PrevKv = _prng.Chance(1, 2),
            };
            if (_prng.Chance(1, 4))
            {
                request.Filters.Add(_prng.Chance(1, 2) ? Filter.Noput : Filter.Nodelete);
            }

            _streams[stream].Asked.Enqueue(new Client(request, _table.Table.Revision));
            TableUnderTest.Create(stream, request);
        }

        // A search works with a view that may be old, and its result may come late.
        private void Search()
        {
            if (_search is not null)
            {
                _search.Complete();
                _search = null;
                return;
            }

            if (_view is null || _prng.Chance(1, 3))
            {
                _view?.Dispose();
                _view = _table.Machine.Freeze();
            }

            _search = _table.Table.TryTakeSearch(_view.Revision);
            _search?.Run(_view);
        }

        private void Read(WatchStream stream, long bytes) => Check(stream, TableUnderTest.Read(stream, bytes));

        private void Check(WatchStream stream, List<WatchResponse> responses)
        {
            var clients = _streams[stream];
            foreach (var response in responses)
            {
                if (response.Created)
                {
                    // Requests are answered in order.
                    var client = clients.Asked.Dequeue();
                    if (!response.Canceled)
                    {
                        clients.Live.Add(response.WatchId, client);
                    }
                }
                else if (response.Canceled)
                {
                    Assert.True(clients.Live.Remove(response.WatchId, out var client));
                    client.Check(_history, until: 0);
                    _ended++;
                    if (response.CompactRevision > 0)
                    {
                        Assert.True(client.Next < response.CompactRevision);
                        _compacted++;
                    }
                }
                else if (response.WatchId < 0)
                {
                    Assert.Empty(response.Events);
                    foreach (var client in clients.Live.Values)
                    {
                        Assert.True(client.Next <= response.Header.Revision + 1);
                        client.Check(_history, response.Header.Revision);
                    }
                }
                else
                {
                    clients.Live[response.WatchId].Take(response);
                }
            }
        }
    }

    private sealed class Clients
    {
        /// <summary>The watchers that are not created yet, in the order of their requests.</summary>
        public Queue<Client> Asked { get; } = new();

        public Dictionary<long, Client> Live { get; } = [];
    }

    /// <summary>What one watcher asked for and got.</summary>
    private sealed class Client(WatchCreateRequest request, long revision)
    {
        private readonly long _start = request.StartRevision > 0 ? request.StartRevision : revision + 1;

        public List<Event> Events { get; } = [];

        public long Next => Events.Count == 0 ? _start : Events[^1].Kv.ModRevision + 1;

        public void Take(WatchResponse response)
        {
            Assert.NotEmpty(response.Events);
            Assert.Equal(response.Header.Revision, response.Events[^1].Kv.ModRevision);
            Assert.True(response.Events[0].Kv.ModRevision >= Next);
            Assert.Equal(response.Events.Select(one => one.Kv.ModRevision).Order(), response.Events
                .Select(one => one.Kv.ModRevision));
            Events.AddRange(response.Events);
        }

        // Compares the events up to this revision, or up to the last one that arrived.
        public void Check(List<Event> history, long until)
        {
            var range = EtcdRanges.Of(request.Key, request.RangeEnd);
            var expected = history.Where(one => one.Kv.ModRevision >= _start
                && one.Kv.ModRevision <= Math.Max(until, Next - 1)
                && range.Contains(one.Kv.Key.Span)
                && !request.Filters.Contains(one.Type == Event.Types.EventType.Put ? Filter.Noput : Filter.Nodelete))
                .ToArray();
            var got = Sorted().ToArray();
            Assert.Equal(expected.Select(Shown), got.Select(Shown));
            foreach (var (own, other) in got.Zip(expected))
            {
                // After a compaction, the previous version can be missing.
                Assert.True(own.PrevKv is null || (request.PrevKv && own.PrevKv.Equals(other.PrevKv)));
            }
        }

        // The events of a revision that come from the history are in key order, new ones in the order of the changes.
        private IEnumerable<Event> Sorted() => Events
            .OrderBy(one => one.Kv.ModRevision)
            .ThenBy(one => one.Kv.Key.ToStringUtf8(), StringComparer.Ordinal);

        private static string Shown(Event one)
        {
            var shown = one.Clone();
            shown.PrevKv = null;
            return shown.ToString();
        }
    }
}
