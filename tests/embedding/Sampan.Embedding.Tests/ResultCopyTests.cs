using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Text.Json.Serialization;
using Sampan.GroupAccess;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: the result of a read shares nothing with the state that either of them can change.</summary>
public sealed class ResultCopyTests
{
    private static readonly Dictionary<string, (Func<Account, object> Read, Func<dynamic, Account> Find)> _forms = new()
    {
        ["object"] = (one => one, result => result),
        ["array"] = (one => new[] { one }, result => result[0]),
        ["list"] = (one => new List<object> { one }, result => result[0]),
        ["dictionary"] = (one => new Dictionary<int, Account> { [1] = one }, result => result[1]),
        ["sorted"] = (one => new SortedDictionary<string, Account> { ["a"] = one }, result => result["a"]),
        ["tuple"] = (one => (1, one), result => result.Item2),
        ["pair"] = (one => KeyValuePair.Create(1, one), result => result.Value),
        ["anonymous"] = (one => new { Owner = one }, result => result.Owner),
        ["immutable"] = (one => ImmutableList.Create(one), result => result[0]),
        ["immutable array"] = (one => ImmutableArray.Create(one), result => result[0]),
        ["read-only"] = (one => new List<Account> { one }.AsReadOnly(), result => result[0]),
        ["query"] = (one => new { All = Enumerable.Range(0, 1).Select(_ => one) }, result => result.All[0]),
        ["view"] = (one => new View { Owner = one }, result => result.Owner),
        ["values"] = (
            one => new { new Dictionary<int, Account> { [1] = one }.Values },
            result => Enumerable.First(result.Values)),
        ["concurrent"] = (one => new ConcurrentDictionary<int, Account> { [1] = one }, result => result[1]),
        ["lookup"] = (one => new[] { one }.ToLookup(_ => 1), result => ((ILookup<int, Account>)result)[1].Single()),
    };

    public static TheoryData<string> Forms => [.. _forms.Keys];

    [Theory]
    [MemberData(nameof(Forms))]
    public void A_copy_has_the_same_contents_until_one_side_changes(string form)
    {
        var (account, (read, find)) = (new Account { Entries = { 1 } }, _forms[form]);
        account.Parent = account;
        var copy = CopyOf(read(account));
        Assert.True(ResultComparison.AreEqual(copy, CopyOf(read(account))));

        Account copied = find(copy);
        copied.Entries.Add(2);

        Assert.Equal([1], account.Entries);
        Assert.Same(copied, copied.Parent);
        Assert.False(ResultComparison.AreEqual(copy, CopyOf(read(account))));
    }

    [Fact]
    public void A_set_finds_its_copied_elements()
    {
        var copy = CopyOf(Enumerable.Range(0, 20).Select(_ => new List<int>()).ToHashSet());
        Assert.All(copy, element => Assert.Contains(element, copy));
    }

    [Fact]
    public void What_cannot_change_or_is_no_data_stays_the_same()
    {
        using var service = new HttpClient();
        var label = new Label("a", ["b"], ImmutableList<string>.Empty);
        object[] values = ["text", label, StringComparer.Ordinal, service, typeof(int), (Action)(() => { })];
        Assert.All(values, value => Assert.Same(value, CopyOf(value)));
    }

    [Fact]
    public void An_immutable_collection_costs_nothing_in_proportion_to_it()
    {
        var numbers = Enumerable.Range(0, 50_000).ToArray();
        var labels = numbers.ToImmutableDictionary(number => $"{number}", number => new Label("a", [], ["b"]));
        AssertIsShared(labels);
        AssertIsShared<IReadOnlyDictionary<string, Label>>(labels);
        AssertIsShared(new { Labels = labels });
        AssertIsShared(numbers.ToImmutableList());
        AssertIsShared(numbers.ToImmutableSortedDictionary(number => number, _ => new ReadOnlyMemory<byte>([1])));
        AssertIsShared(numbers.ToFrozenSet());
        AssertIsShared(numbers.Select(IPayment (number) => new Cash(number)).ToImmutableList());

        static void AssertIsShared<T>(T value)
            where T : class
        {
            CopyOf(value);
            var before = GC.GetAllocatedBytesForCurrentThread();
            var copy = CopyOf(value);
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 4096);
            Assert.Same(value, copy);
        }
    }

    [Fact]
    public void The_objects_of_the_caller_stay_the_same()
    {
        Mail[] plain = [new(), new()];
        Assert.Empty(plain.Except(CopyOf(plain.ToList())));
        Assert.Same(Account.None, CopyOf(Account.None));

        // These have types of the state, so only their capture shows whose they are.
        List<Mail> batch = [new() { Readers = [1] }, new() { Readers = [2] }];
        Account[] accounts = [new(), new()];
        Func<Bank, (List<Mail>, Account, Account)> read = _ => ([.. batch], accounts[1], new Account());
        var result = read(new Bank());
        var (mails, captured, other) = ResultCopy.Of<Bank, (List<Mail>, Account, Account)>(result, read);
        Assert.Empty(batch.Except(mails));
        Assert.Same(accounts[1], captured);
        Assert.NotSame(result.Item3, other);
    }

    [Fact]
    public void An_ignored_reference_is_not_followed_but_finds_a_copy()
    {
        var (root, node, leaf) = (new Node(), new Node(), new Node());
        (node.Parent, leaf.Parent) = (root, node);
        root.Children.Add(node);
        node.Children.Add(leaf);

        var copy = CopyOf(node);

        Assert.Same(root, copy.Parent);
        Assert.NotSame(leaf, copy.Children[0]);
        Assert.Same(copy, copy.Children[0].Parent);
    }

    private static T CopyOf<T>(T value) => ResultCopy.Of<Bank, T>(value, static () => 0);

    internal record Label(string Name, ImmutableList<string> Tags, IReadOnlyList<string> Notes);

    // A label is not sealed, as most records are not.
    internal sealed record Unused() : Label("", [], []);

    [JsonDerivedType(typeof(Cash), "cash")]
    internal interface IPayment
    {
        int Amount { get; }
    }

    internal sealed record Cash(int Amount) : IPayment;

    internal sealed class Bank
    {
        public List<Account> Accounts { get; } = [];

        public ImmutableDictionary<string, Label> Labels { get; set; } = [];

        public ImmutableList<IPayment> Payments { get; set; } = [];

        public Node Root { get; } = new();
    }

    internal sealed class Node
    {
        [JsonIgnore]
        public Node? Parent { get; set; }

        public List<Node> Children { get; } = [];
    }

    internal sealed class View
    {
        public Account? Owner { get; set; }
    }

    private sealed class Mail
    {
        public Dictionary<string, string> Headers { get; set; } = new() { ["to"] = "ann" };

        public List<int>? Readers { get; set; }
    }

    // It equals every account, as an entity equals another one with its ID.
    internal sealed class Account
    {
        public static Account None { get; } = new();

        public List<int> Entries { get; } = [];

        public Account? Parent { get; set; }

        public override bool Equals(object? obj) => obj is Account;

        public override int GetHashCode() => 0;
    }
}
