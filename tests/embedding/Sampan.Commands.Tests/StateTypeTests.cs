using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using System.Data;
using System.Globalization;
using System.Net;
using System.Numerics;
using System.Reflection;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Sampan.Commands.Tests;

/// <summary>
/// Purpose: a member of a state is the same after a snapshot, or the state is refused at the start.
/// </summary>
public sealed partial class StateTypeTests
{
    [Fact]
    public void Collections_are_the_same_after_a_snapshot()
    {
        AssertSame<int[]>([1, 2]);
        AssertSame<int[][]>([[1], [2, 3]]);
        AssertSame(new List<int> { 2, 1 });
        AssertSame(new LinkedList<int>([2, 1]));
        AssertSame(new Queue<int>([2, 1]));
        AssertSame(new ConcurrentQueue<int>([2, 1]));
        AssertSame(new ObservableCollection<int> { 2, 1 });
        AssertSame(new HashSet<int> { 2, 1 });
        AssertSame(new SortedSet<string> { "b", "a" });
        AssertSame(new Dictionary<string, List<int>> { ["b"] = [1], ["a"] = [2] });
        AssertSame(new ConcurrentDictionary<string, int> { ["b"] = 1 });
        AssertSame(new SortedDictionary<string, int> { ["b"] = 1, ["a"] = 2 });
        AssertSame(new SortedList<string, int> { ["b"] = 1, ["a"] = 2 });
        AssertSame(new OrderedDictionary<string, int> { ["b"] = 1, ["a"] = 2 });
        Assert.Equal([2, 1], Restore(ImmutableArray.Create(2, 1)).AsEnumerable());
        AssertSame(ImmutableList.Create(2, 1));
        AssertSame(ImmutableQueue.Create(2, 1));
        AssertSame(ImmutableHashSet.Create(2, 1));
        AssertSame(ImmutableSortedSet.Create(2, 1));
        AssertSame(ImmutableDictionary.Create<string, int>().Add("a", 1));
        AssertSame<IList<int>>(new List<int> { 2, 1 });
        AssertSame<IEnumerable<int>>(new List<int> { 2, 1 });
        AssertSame<IReadOnlyList<int>>(new List<int> { 2, 1 });
        AssertSame<ISet<int>>(new HashSet<int> { 2, 1 });
        AssertSame<IReadOnlySet<int>>(new HashSet<int> { 2, 1 });
        AssertSame<IDictionary<string, int>>(new Dictionary<string, int> { ["a"] = 1 });
        AssertSame<IReadOnlyDictionary<string, int>>(new Dictionary<string, int> { ["a"] = 1 });
    }

    [Fact]
    public void Keys_are_the_same_after_a_snapshot()
    {
        AssertKey('a');
        AssertKey(true);
        AssertKey(-0.1);
        AssertKey(0.10m);
        AssertKey(Half.MaxValue);
        AssertKey(Int128.MinValue);
        AssertKey(DayOfWeek.Friday);
        AssertKey(new Guid(1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11));
        AssertKey(new DateTime(5, DateTimeKind.Utc));
        AssertKey(new DateTimeOffset(5, TimeSpan.Zero));
        AssertKey(new DateOnly(2026, 1, 2));
        AssertKey(new TimeOnly(5));
        AssertKey(new TimeSpan(5));
        AssertKey(new Uri("https://example.com/a"));
        AssertKey(new Version(1, 2, 3));
    }

    [Fact]
    public void Values_are_the_same_after_a_snapshot()
    {
        AssertSame("a\"\n\0é🚣");
        AssertSame('é');
        AssertSame(double.NaN);
        AssertSame(double.NegativeInfinity);
        AssertSame(BitConverter.DoubleToInt64Bits(-0.0) == BitConverter.DoubleToInt64Bits(Restore(-0.0)));
        AssertSame(float.Epsilon);
        AssertSame(Half.NaN);
        AssertSame(1.00m);
        AssertSame(UInt128.MaxValue);
        AssertSame(BindingFlags.Public | BindingFlags.Static);
        AssertSame<int?>(5);
        AssertSame<(int Number, string Text)?>((1, "a"));
        AssertSame(Tuple.Create(1, "a"));
        AssertSame(KeyValuePair.Create("a", 1));
        AssertSame(new Vector3(1, 2, 3));
        AssertSame(new Quaternion(1, 2, 3, 4));
        AssertSame(new byte[] { 0, 255 });
        AssertSame(new DateTimeOffset(5, TimeSpan.FromHours(0)));
        foreach (var kind in Enum.GetValues<DateTimeKind>())
        {
            var time = new DateTime(2026, 1, 2, 3, 4, 5, kind).AddTicks(6);
            AssertSame(time);
            Assert.Equal(kind, Restore(time).Kind);
        }

        AssertSame(new Uri("a/b", UriKind.Relative));
        AssertSame(new Version(1, 2));
        Assert.Equal("1", Restore(JsonSerializer.SerializeToElement(1)).GetRawText());
        Assert.Equal("[1]", Restore(JsonNode.Parse("[1]"))!.ToJsonString());
        AssertSame(new Point(1, "a") { More = 5 });
        AssertSame<Shape>(new Circle { Radius = 5 });
    }

    [Fact]
    public void What_JSON_changes_is_refused()
    {
        const string Restored = "JSON cannot restore it, so use another type";
        const string Typed = "JSON does not contain the types of its values, so use a concrete type or JsonElement";
        const string Reversed = "JSON reverses its order, so use List<T>";
        AssertRefused<Stack<int>>(
            "The state Holder<Stack<Int32>> contains a value of type Stack<Int32> in Holder<Stack<Int32>>.Value: "
            + Reversed);
        AssertRefused<Undo>(Reversed);
        AssertRefused<ImmutableStack<int>>(Reversed);
        AssertRefused<IImmutableStack<int>>(Reversed);
        AssertRefused<ConcurrentStack<int>>(Reversed);
        AssertRefused<object>(Typed);
        AssertRefused<Dictionary<string, object>>(Typed);
        AssertRefused<ArrayList>(Typed);
        AssertRefused<Hashtable>(Typed);
        AssertRefused<IList>(Typed);
        AssertRefused<ConcurrentBag<int>>(Restored);
        AssertRefused<PriorityQueue<int, int>>(Restored);
        AssertRefused<BitArray>(Restored);
        AssertRefused<FrozenSet<int>>(Restored);
        AssertRefused<FrozenDictionary<string, int>>(Restored);
        AssertRefused<ReadOnlyCollection<int>>(Restored);
        AssertRefused<ArraySegment<int>>(Restored);
        AssertRefused<ILookup<int, int>>(Restored);
        AssertRefused<int[,]>(Restored);
        AssertRefused<nint>(Restored);
        AssertRefused<Type>(Restored);
        AssertRefused<Action>(Restored);
        AssertRefused<Lazy<int>>(Restored);
        AssertRefused<StringBuilder>(Restored);
        AssertRefused<Rune?>(Restored);
        AssertRefused<Range>(Restored);
        AssertRefused<BigInteger>(Restored);
        AssertRefused<Random>(Restored);
        AssertRefused<TimeZoneInfo>(Restored);
        AssertRefused<CultureInfo>(Restored);
        AssertRefused<IPAddress>(Restored);
        AssertRefused<DataTable>("");
        AssertRefused<Dictionary<(int, int), int>>(
            "JSON has no keys of type ValueTuple<Int32, Int32>, so use text or a number as the key");
        AssertRefused<Dictionary<Point, int>>("JSON has no keys of type Point");
        AssertRefused<Dictionary<object, int>>("JSON has no keys of type Object");
        AssertRefused<WithHidden>("JSON cannot use its constructor, so add a public one without parameters");
        AssertRefused<WithOther>("or one whose parameters have the names and types of its properties");
        AssertRefused<Named>("would lose Named.Name in a snapshot");
    }

    [Fact]
    public void Collections_keep_what_their_owner_gives_them()
    {
        var state = Restore(new Shop());
        Assert.Equal(["eu"], state.Regions);
        state.Regions.Clear();
        state.Prices["Tea"] = 5;
        state.Tags.Add("New");
        state.Open["b"] = 1;
        state.Open["a"] = 2;
        var restored = Restore(state);
        Assert.Empty(restored.Regions);
        Assert.Equal(5, restored.Prices["TEA"]);
        Assert.Contains("new", restored.Tags);
        Assert.Equal(["a", "b"], restored.Open.Keys);
        Assert.Equal(["Tea"], restored.Names);

        // The snapshot of an earlier version of the program has no such member.
        var options = new CommandSet<Shop>().Json;
        Assert.Equal(["eu"], JsonSerializer.Deserialize<Shop>("{}", options)!.Regions);
        Assert.Contains(
            "ImmutableDictionary<String, Int32> in WithComparer.Prices",
            Assert.Throws<InvalidOperationException>(() => new CommandSet<WithComparer>()).Message);
    }

    [Fact]
    public void Trimmed_programs_mark_collections_that_have_a_comparer()
    {
        var marked = new CommandSet<Marked>(Types.Default).Json;
        var state = JsonSerializer.Deserialize<Marked>("""{"Prices":{"Tea":5}}""", marked)!;
        Assert.Equal(5, state.Prices["TEA"]);
        Assert.Single(state.Prices);
        Assert.Contains(
            "Unmarked.Prices: JSON replaces its comparer",
            Assert.Throws<InvalidOperationException>(() => new CommandSet<Unmarked>(Types.Default)).Message);
    }

    /// <summary>All stores read a command from the same JSON.</summary>
    [Fact]
    public void Commands_may_have_values_of_any_type() =>
        Assert.NotNull(new CommandSet<Holder<JsonElement?>>().Command<Put>("put"));

    /// <summary>A snapshot that cannot be written would stop the group on all stores.</summary>
    [Fact]
    public void Members_that_cannot_be_written_do_not_prevent_a_snapshot()
    {
        Assert.Equal(5, Restore(new Sales(limit: 5) { Labels = default }).Limit);
        Assert.True(Restore(default(ImmutableArray<int>)).IsDefault);

        // The snapshot of an earlier version contains computed members.
        foreach (var set in new[] { new CommandSet<Holder<Sales>>(), new CommandSet<Holder<Sales>>(Types.Default) })
        {
            var earlier = JsonSerializer.Deserialize<Sales>("""{"Average":1.5,"Limit":5,"Labels":[1]}""", set.Json);
            Assert.Equal("""{"Limit":5,"Prices":[],"Labels":[1]}""", JsonSerializer.Serialize(earlier, set.Json));
        }
    }

    private static void AssertSame<T>(T value)
    {
        var restored = Restore(value);
        Assert.Equal(value, restored);
        Assert.Equal(value!.GetType(), restored!.GetType());
    }

    private static void AssertKey<T>(T key)
        where T : notnull => AssertSame(new Dictionary<T, int> { [key] = 1 });

    private static T Restore<T>(T value)
    {
        var options = new CommandSet<Holder<T>>().Json;
        var json = JsonSerializer.Serialize(new Holder<T> { Value = value }, options);
        return JsonSerializer.Deserialize<Holder<T>>(json, options)!.Value!;
    }

    private static void AssertRefused<T>(string part) => Assert.Contains(
        part, Assert.Throws<InvalidOperationException>(() => new CommandSet<Holder<T>>()).Message);

    internal sealed class Holder<T>
    {
        public T? Value { get; set; }
    }

    private sealed record Put(object Value) : ICommand<Holder<JsonElement?>, bool>
    {
        public bool Apply(Holder<JsonElement?> state, CommandContext context) => true;
    }

    private sealed record Point(int X, string Y)
    {
        public int More { get; set; }
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    private abstract record Shape;

    private sealed record Circle : Shape
    {
        public int Radius { get; set; }
    }

    internal sealed class Sales(int limit)
    {
        public int Limit { get; } = limit;

        public List<int> Prices { get; set; } = [];

        public required ImmutableArray<int> Labels { get; set; }

        public double Average => Prices.Average();
    }

    private sealed class Undo : Stack<int>;

    private sealed class Named : List<int>
    {
        public string? Name { get; set; }
    }

    private sealed class WithHidden
    {
        private WithHidden()
        {
        }

        public int Value { get; set; }

        public static WithHidden Create() => new();
    }

    private sealed class WithOther(string text)
    {
        public int Value { get; set; } = text.Length;
    }

    private sealed class Shop
    {
        public List<string> Regions { get; } = ["eu"];

        public Dictionary<string, int> Prices { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public HashSet<string> Tags { get; private set; } = new(StringComparer.OrdinalIgnoreCase);

        public IDictionary<string, int> Open { get; set; } = new SortedDictionary<string, int>();

        public ICollection<string> Names => Prices.Keys;

        public IEnumerable<object> All => Prices.Values.Cast<object>();
    }

    private sealed class WithComparer
    {
        public ImmutableDictionary<string, int> Prices { get; set; } =
            ImmutableDictionary.Create<string, int>(StringComparer.OrdinalIgnoreCase);
    }

    internal sealed class Marked
    {
        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public Dictionary<string, int> Prices { get; set; } = new(StringComparer.OrdinalIgnoreCase) { ["Old"] = 1 };
    }

    internal sealed class Unmarked
    {
        public Dictionary<string, int> Prices { get; set; } = new(StringComparer.OrdinalIgnoreCase);
    }

    [JsonSerializable(typeof(Holder<Sales>))]
    [JsonSerializable(typeof(Marked))]
    [JsonSerializable(typeof(Unmarked))]
    private sealed partial class Types : JsonSerializerContext;
}
