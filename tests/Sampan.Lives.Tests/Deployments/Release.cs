namespace Sampan.Lives.Tests.Deployments;

/// <summary>One version of a shop. Each flag is a change that a deployment makes or takes back.</summary>
internal sealed record Release(
    bool LowersOverdraft = false, bool RaisesFee = false, bool InsertsKind = false, bool AddsNote = false)
{
    private interface INumber
    {
        static abstract int Value { get; }
    }

    /// <summary>The calls of the application.</summary>
    public interface IShop
    {
        void Declare(SampanGroups groups);

        /// <summary>Returns the receipt; null if the payment was refused.</summary>
        Task<string?> PayAsync(SampanStore store, int id, int amount, string kind);

        Task FillAsync(SampanStore store, int bytes);

        Task<(int Overdraft, int Balance, Dictionary<int, string> Receipts)> ReadAsync(SampanStore store);

        /// <summary>Changes the state of one store, as a bug would.</summary>
        Task SpoilAsync(SampanStore store);
    }

    public IShop CreateShop() => (IShop)Activator.CreateInstance(typeof(Code<,,,>).MakeGenericType(
        LowersOverdraft ? typeof(One) : typeof(Five),
        RaisesFee ? typeof(Five) : typeof(One),
        InsertsKind ? typeof(Later.Kind) : typeof(Earlier.Kind),
        AddsNote ? typeof(Noted) : typeof(Plain)))!;

    private readonly struct One : INumber
    {
        public static int Value => 1;
    }

    private readonly struct Five : INumber
    {
        public static int Value => 5;
    }

    private static class Earlier
    {
        public enum Kind
        {
            Card,
            Cash,
        }
    }

    private static class Later
    {
        public enum Kind
        {
            Card,
            Cheque,
            Cash,
        }
    }

    private sealed class Plain
    {
        public int Number { get; set; }
    }

    private sealed class Noted
    {
        public int Number { get; set; }

        public string Note { get; set; } = "new";
    }

    private sealed class Code<TOverdraft, TFee, TKind, TExtra> : IShop
        where TOverdraft : INumber
        where TFee : INumber
        where TKind : struct, Enum
        where TExtra : new()
    {
        public void Declare(SampanGroups groups) => groups.AddGroup<State>(1).Command<Pay>("pay").Command<Fill>("fill");

        public async Task<string?> PayAsync(SampanStore store, int id, int amount, string kind)
        {
            try
            {
                return await store.Group<State>().ProposeAsync(new Pay(id, amount, Enum.Parse<TKind>(kind)));
            }
            catch (CommandException)
            {
                return null;
            }
        }

        public Task FillAsync(SampanStore store, int bytes) =>
            store.Group<State>().ProposeAsync(new Fill(bytes)).AsTask();

        public Task<(int, int, Dictionary<int, string>)> ReadAsync(SampanStore store) => store.Group<State>().ReadAsync(
            state => (state.Overdraft, state.Balance, state.Paid.ToDictionary(one => one.Key, one => $"{one.Value}")))
                .AsTask();

        public Task SpoilAsync(SampanStore store) => store.Group<State>().ReadAsync(state => state.Spoiled++).AsTask();

        private sealed record Payment(int Amount, int Fee, TKind Kind, int Partner);

        private sealed class State
        {
            public int Overdraft { get; set; } = 100 * TOverdraft.Value;

            public int Balance { get; set; }

            public int Spoiled { get; set; }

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

        private sealed record Pay(int Id, int Amount, TKind Kind) : ICommand<State, string>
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
                return $"{state.Paid[Id] = new Payment(Amount, TFee.Value, Kind, partner)}";
            }
        }
    }
}
