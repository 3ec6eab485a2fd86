using System.Collections.Immutable;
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
        ["lookup"] = (one => new[] { one }.ToLookup(_ => 1), result => ((ILookup<int, Account>)result)[1].Single()),
    };

    public static TheoryData<string> Forms => [.. _forms.Keys];

    [Theory]
    [MemberData(nameof(Forms))]
    public void A_copy_has_the_same_contents_until_one_side_changes(string form)
    {
        var (account, (read, find)) = (new Account { Entries = { 1 } }, _forms[form]);
        account.Parent = account;
        var copy = ResultCopy.Of(read(account));
        Assert.True(ResultComparison.AreEqual(copy, ResultCopy.Of(read(account))));

        Account copied = find(copy);
        copied.Entries.Add(2);

        Assert.Equal([1], account.Entries);
        Assert.Same(copied, copied.Parent);
        Assert.False(ResultComparison.AreEqual(copy, ResultCopy.Of(read(account))));
    }

    [Fact]
    public void A_set_finds_its_copied_elements()
    {
        var copy = ResultCopy.Of(Enumerable.Range(0, 20).Select(_ => new List<int>()).ToHashSet());
        Assert.All(copy, element => Assert.Contains(element, copy));
    }

    [Fact]
    public void What_cannot_change_or_is_no_data_stays_the_same()
    {
        using var service = new HttpClient();
        object[] values =
            ["text", new Label("a", ["b"]), StringComparer.Ordinal, service, typeof(int), (Action)(() => { })];
        Assert.All(values, value => Assert.Same(value, ResultCopy.Of(value)));
    }

    private sealed record Label(string Name, ImmutableList<string> Tags);

    // It equals every account, as an entity equals another one with its ID.
    internal sealed class Account
    {
        public List<int> Entries { get; } = [];

        public Account? Parent { get; set; }

        public override bool Equals(object? obj) => obj is Account;

        public override int GetHashCode() => 0;
    }
}
