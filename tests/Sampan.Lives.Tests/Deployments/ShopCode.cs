using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Json;
using Sampan.Lives.Tests.Embedded;
using Sampan.Machine;
using static Sampan.Lives.Tests.Deployments.ShopTypes;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>The state and the commands of one <see cref="Release"/>.</summary>
internal sealed class ShopCode<TBuild, TOverdraft, TFee, TKind, TExtra, TService>(bool dropsGreeting) : Release.ICode
    where TBuild : INumber
    where TOverdraft : INumber
    where TFee : INumber
    where TKind : struct, Enum
    where TExtra : new()
    where TService : IService, new()
{
    public Release.IShop Create(bool isOnDisk) =>
        isOnDisk ? new Calls<DiskState>(dropsGreeting) : new Calls<State>(dropsGreeting);

    private sealed class Calls<TState>(bool dropsGreeting) : Release.IShop
        where TState : State, new()
    {
        public void Declare(SampanGroups groups)
        {
            var group = groups.AddGroup<TState>(1).Command<Pay>("pay").Command<Fill>("fill").Command<Trip>("trip");
            if (!dropsGreeting)
            {
                group.Command<Greet>("greet");
            }
        }

        public async Task<string?> PayAsync(SampanStore store, int id, int amount, string kind, int tip)
        {
            var service = new TService();
            service.Give(tip);
            try
            {
                return await store.Group<TState>().ProposeAsync(new Pay(id, amount, Enum.Parse<TKind>(kind), service));
            }
            catch (CommandException)
            {
                return null;
            }
        }

        public Task FillAsync(SampanStore store, int bytes) =>
            store.Group<TState>().ProposeAsync(new Fill(bytes)).AsTask();

        public Task GreetAsync(SampanStore store) => store.Group<TState>().ProposeAsync(new Greet()).AsTask();

        public Task TripAsync(SampanStore store) =>
            store.Group<TState>().ProposeAsync(new Trip(TBuild.Value)).AsTask();

        public Task<(int, int, Dictionary<int, string>)> ReadAsync(SampanStore store) =>
            store.Group<TState>().ReadAsync(state => (
                state.Overdraft,
                state.Balance,
                state.Paid.ToDictionary(one => one.Key, one => one.Value.Describe()))).AsTask();

        public Task SpoilAsync(SampanStore store) =>
            store.Group<TState>().ReadAsync(state => state.Spoiled++).AsTask();
    }

    private sealed record Payment(int Amount, int Fee, TKind Kind, int Partner, TService Service)
    {
        public string Describe() => $"{Amount} + {Fee} by {Kind} after {Partner}{Service.Describe()}";
    }

    private class State
    {
        public int Overdraft { get; set; } = 100 * TOverdraft.Value;

        public int Balance { get; set; }

        public int Spoiled { get; set; }

        public int Visits { get; set; }

        public Dictionary<int, Payment> Paid { get; } = [];

        // The free slots decide which key is the first one.
        public Dictionary<int, bool> Waiting { get; } = [];

        public TExtra Extra { get; set; } = new();

        public string Filling { get; set; } = string.Empty;
    }

    // Its digest compares versions as that of a ready state does. Its initial values are those of its storage.
    private sealed class DiskState : State, IDurableState, IColumnDigests
    {
        private static readonly JsonTypeInfo<State> _json = new CommandSet<State>().StateJson;

        private StateFile? _file;

        private StateFile File => _file ?? throw new InvalidOperationException("not open");

        public void Open(DurableStateContext context)
        {
            _file = new StateFile(context);
            var stored = _file.Data is { } data ? JsonSerializer.Deserialize(data, _json)! : new() { Overdraft = 500 };
            (Overdraft, Balance, Spoiled, Visits) = (stored.Overdraft, stored.Balance, stored.Spoiled, stored.Visits);
            (Extra, Filling) = (stored.Extra, stored.Filling);
            stored.Paid.ToList().ForEach(one => Paid.Add(one.Key, one.Value));
            stored.Waiting.ToList().ForEach(one => Waiting.Add(one.Key, one.Value));
        }

        public IEnumerable<(long Key, byte[] Value)> ReadRecords() => File.Records;

        public void Commit(IReadOnlyList<(long Key, byte[]? Value)> records) => File.Commit(Encode(), records);

        public Action<CancellationToken> BeginCheckpoint(string directory) => File.BeginCheckpoint(directory);

        public StateDigest? TryDigest() => Filling.Length > 200_000 ? null : BeginDigest()(default);

        public Func<CancellationToken, StateDigest> BeginDigest()
        {
            var json = Encode();
            return _ => new JsonScan(_json).Run(new(json));
        }

        public void Dispose() => _file = null;

        private byte[] Encode() => JsonSerializer.SerializeToUtf8Bytes(this, _json);
    }

    private sealed record Fill(int Bytes) : ICommand<State, int>
    {
        public int Apply(State state, CommandContext context) => (state.Filling = new('x', Bytes)).Length;
    }

    private sealed record Greet : ICommand<State, int>
    {
        public int Apply(State state, CommandContext context) => ++state.Visits;
    }

    // It fails after it has changed the state.
    private sealed record Trip(int Build) : ICommand<State, int>
    {
        public int Apply(State state, CommandContext context)
        {
            state.Visits++;
            return Build < TBuild.Value ? state.Visits : throw new InvalidOperationException("a bug");
        }
    }

    private sealed record Pay(int Id, int Amount, TKind Kind, TService Service) : ICommand<State, string>
    {
        public string Apply(State state, CommandContext context)
        {
            if (state.Balance + state.Overdraft < Amount)
            {
                throw new CommandException("not enough money");
            }

            state.Waiting[Id] = true;
            var partner = state is DiskState ? state.Waiting.Keys.Min() : state.Waiting.Keys.First();
            state.Waiting.Remove(Id % 3 == 0 ? 0 : partner);
            state.Balance -= Amount + TFee.Value;
            return (state.Paid[Id] = new Payment(Amount, TFee.Value, Kind, partner, Service)).Describe();
        }
    }
}
