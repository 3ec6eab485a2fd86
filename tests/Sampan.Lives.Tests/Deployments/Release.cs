namespace Sampan.Lives.Tests.Deployments;

/// <summary>One version of a shop. Each property is a change that a deployment makes or takes back.</summary>
internal sealed record Release(
    bool LowersOverdraft = false, bool RaisesFee = false, bool InsertsKind = false, bool AddsNote = false)
{
    /// <summary>The classes of one version.</summary>
    public interface ICode
    {
        IShop Create(bool isOnDisk);
    }

    /// <summary>The calls of the application.</summary>
    public interface IShop
    {
        void Declare(SampanGroups groups);

        /// <summary>Returns the receipt; null if the payment was refused. A tip needs <see cref="AddsTip"/>.</summary>
        Task<string?> PayAsync(SampanStore store, int id, int amount, string kind, int tip);

        Task FillAsync(SampanStore store, int bytes);

        /// <summary>Proposes the command that a later version retires.</summary>
        Task GreetAsync(SampanStore store);

        /// <summary>Proposes a command that throws in this build, and that every later build applies.</summary>
        Task TripAsync(SampanStore store);

        Task<(int Overdraft, int Balance, Dictionary<int, string> Receipts)> ReadAsync(SampanStore store);

        /// <summary>Changes the state of one store, as a bug would.</summary>
        Task SpoilAsync(SampanStore store);
    }

    /// <summary>The number of the build.</summary>
    public int Build { get; init; }

    /// <summary>Whether a payment can have a tip, which is a new property of its command and of the state.</summary>
    public bool AddsTip { get; init; }

    /// <summary>Whether the kinds of payment end with one more.</summary>
    public bool AppendsKind { get; init; }

    /// <summary>Whether the application no longer proposes greetings.</summary>
    public bool StopsGreeting { get; init; }

    /// <summary>Whether it no longer has their command.</summary>
    public bool DropsGreeting { get; init; }

    public IShop CreateShop(bool isOnDisk)
    {
        var kinds = AppendsKind ? typeof(ShopTypes.Appended.Kind) : typeof(ShopTypes.Earlier.Kind);
        var code = typeof(ShopCode<,,,,,>).MakeGenericType(
            NumberOf(Build),
            NumberOf(LowersOverdraft ? 1 : 5),
            NumberOf(RaisesFee ? 5 : 1),
            InsertsKind ? typeof(ShopTypes.Inserted.Kind) : kinds,
            AddsNote ? typeof(ShopTypes.Noted) : typeof(ShopTypes.Plain),
            AddsTip ? typeof(ShopTypes.Tipped) : typeof(ShopTypes.Untipped));
        return ((ICode)Activator.CreateInstance(code, args: [DropsGreeting])!).Create(isOnDisk);
    }

    private static Type NumberOf(int number) =>
        number == 0 ? typeof(ShopTypes.Zero) : typeof(ShopTypes.Next<>).MakeGenericType(NumberOf(number - 1));
}
