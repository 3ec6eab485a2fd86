using static Sampan.Lives.Tests.Deployments.ShopTypes;

namespace Sampan.Lives.Tests.Deployments;

/// <summary>The state and the commands of one <see cref="Release"/>.</summary>
internal sealed class ShopCode<TBuild, TOverdraft, TFee, TKind, TExtra, TService>(bool dropsGreeting) : Release.IShop
    where TBuild : INumber
    where TOverdraft : INumber
    where TFee : INumber
    where TKind : struct, Enum
    where TExtra : new()
    where TService : IService, new()
{
    public void Declare(SampanGroups groups)
    {
        var group = groups.AddGroup<State>(1).Command<Pay>("pay").Command<Fill>("fill").Command<Trip>("trip");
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
            return await store.Group<State>().ProposeAsync(new Pay(id, amount, Enum.Parse<TKind>(kind), service));
        }
        catch (CommandException)
        {
            return null;
        }
    }

    public Task FillAsync(SampanStore store, int bytes) => store.Group<State>().ProposeAsync(new Fill(bytes)).AsTask();

    public Task GreetAsync(SampanStore store) => store.Group<State>().ProposeAsync(new Greet()).AsTask();

    public Task TripAsync(SampanStore store) => store.Group<State>().ProposeAsync(new Trip(TBuild.Value)).AsTask();

    public Task<(int, int, Dictionary<int, string>)> ReadAsync(SampanStore store) => store.Group<State>().ReadAsync(
        state => (state.Overdraft, state.Balance, state.Paid.ToDictionary(one => one.Key, one => one.Value.Describe())))
            .AsTask();

    public Task SpoilAsync(SampanStore store) => store.Group<State>().ReadAsync(state => state.Spoiled++).AsTask();

    private sealed record Payment(int Amount, int Fee, TKind Kind, int Partner, TService Service)
    {
        public string Describe() => $"{Amount} + {Fee} by {Kind} after {Partner}{Service.Describe()}";
    }

    private sealed class State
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
            var partner = state.Waiting.Keys.First();
            state.Waiting.Remove(Id % 3 == 0 ? 0 : partner);
            state.Balance -= Amount + TFee.Value;
            return (state.Paid[Id] = new Payment(Amount, TFee.Value, Kind, partner, Service)).Describe();
        }
    }
}
