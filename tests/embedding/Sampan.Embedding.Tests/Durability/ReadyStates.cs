using System.Globalization;

namespace Sampan.Embedding.Tests.Durability;

/// <summary>The same small application in each ready state.</summary>
public static class ReadyStates
{
    public interface ISums : IAtomicState
    {
        long this[string name] { get; set; }
    }

    public sealed class InSqlite : SqliteState, ISums
    {
        public long this[string name]
        {
            get => Run("SELECT sum FROM sums WHERE name = $1", name) as long? ?? 0;
            set => Run("REPLACE INTO sums VALUES ($1, $2)", name, value);
        }

        protected override void CreateTables() => Run("CREATE TABLE IF NOT EXISTS sums (name PRIMARY KEY, sum)");
    }

    public sealed class InRocks : RocksState, ISums
    {
        public long this[string name]
        {
            get => long.Parse(Get(name) ?? "0", CultureInfo.InvariantCulture);
            set => Put(name, value.ToString(CultureInfo.InvariantCulture));
        }
    }

    /// <summary>Stores a value that each replica draws anew, and does not return it.</summary>
    public sealed record Draw : ICommand<ISums, bool>
    {
        private static long _drawn;

        public bool Apply(ISums state, CommandContext context) => (state["a"] = Interlocked.Increment(ref _drawn)) > 0;
    }

    /// <summary>Adds to a sum, and only then refuses a negative one. The result has a length of its choice.</summary>
    public sealed record Add(string Name, long Number, int Padding = 0) : ICommand<ISums, string>
    {
        public string Apply(ISums state, CommandContext context) => (state[Name] += Number) < 0
            ? throw new CommandException("negative")
            : $"{state[Name]}".PadRight(Padding);
    }
}
