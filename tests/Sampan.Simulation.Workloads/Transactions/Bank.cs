using System.Globalization;
using Sampan.Linearizability;
using Sampan.Linearizability.Transactions;
using Sampan.Simulation.Regions;

namespace Sampan.Simulation.Transactions;

/// <summary>
/// The books of all callers (I-104). Each write appends its number to some lists, and may transfer money. So the lists
/// show which writes have taken effect, and what each account must have.
/// </summary>
internal sealed class Bank(RegionHistory history)
{
    /// <summary>What each account has at first. Its key stores the difference, so it needs no first write.</summary>
    public const int OpeningBalance = 10;

    // A chunk with all lists and their intents must fit into an entry.
    private const int ElementsMax = 600;

    private const int MarksPerList = 8;

    private readonly List<Entry> _entries = [];
    private readonly List<string> _leases = [];
    private readonly List<string> _freeMarks = [.. Marks];

    /// <summary>The keys of the accounts, which lie between those of the lists.</summary>
    public static IReadOnlyList<string> Accounts { get; } = [.. ClientKeys.Registers.Select(key => key + "$")];

    /// <summary>The keys of the lists.</summary>
    public static IReadOnlyList<string> Lists => ClientKeys.All;

    /// <summary>
    /// Lists that get one element at most, and that only scans read. So each write inserts a key into a range.
    /// </summary>
    public static IReadOnlyList<string> Marks { get; } =
        [.. from list in ClientKeys.All from number in Enumerable.Range(0, MarksPerList) select $"{list}+{number}"];

    /// <summary>The calls, for the check of strict serializability (I-105).</summary>
    public History<Transaction, Transaction> Calls => history.Lists;

    /// <summary>Whether the lists must not grow anymore.</summary>
    public bool IsFull => _entries.Sum(entry => entry.Lists.Length) >= ElementsMax;

    /// <summary>Returns the balance of an account with this value.</summary>
    public static long BalanceOf(string? value) =>
        OpeningBalance + long.Parse(value ?? "0", CultureInfo.InvariantCulture);

    /// <summary>Throws unless these values of all accounts have the exact sum, and no negative balance.</summary>
    public static void CheckSum(string reader, Func<string, string?> valueOf)
    {
        long[] balances = [.. Accounts.Select(account => BalanceOf(valueOf(account)))];
        if (balances.Sum() != OpeningBalance * Accounts.Count || balances.Min() < 0)
        {
            throw new SimulationFailedException($"{reader} has the balances {string.Join(", ", balances)} (I-104)");
        }
    }

    /// <summary>Records a call that reads some lists, and then appends its number to some.</summary>
    public OperationId Begin(
        IEnumerable<string> reads, string[] appends, (string From, string To, int Amount) transfer = default)
    {
        var number = Calls.Count;
        var call = Calls.Invoke(history.NextProcess(), new Transaction(
            reads.Select(key => HistoryStep.ReadList(key, elements: null))
                .Concat(appends.Select(key => HistoryStep.Append(key, number)))));
        string[] lists = [.. appends.Where(key => !IsMark(key))];
        _entries.AddRange(lists.Length > 0 ? [new Entry(call, lists, transfer)] : []);
        return call;
    }

    /// <summary>Returns a mark behind a list that no call has used yet; none if all are used.</summary>
    public string[] TakeMark(string list)
    {
        string[] taken = [.. _freeMarks.Where(mark => mark.StartsWith(list, StringComparison.Ordinal)).Take(1)];
        _freeMarks.RemoveAll(taken.Contains);
        return taken;
    }

    /// <summary>Returns the lists, marks and recent leases in a range. An empty end means all following keys.</summary>
    public string[] ListBetween(string from, string to) =>
    [
        .. Lists.Concat(Marks).Concat(_leases.TakeLast(MarksPerList)).Where(key =>
            string.CompareOrdinal(key, from) >= 0 && (to.Length == 0 || string.CompareOrdinal(key, to) < 0)),
    ];

    /// <summary>
    /// Records a key with a time to live. For the checker, it is an empty list, to which its expiry appends.
    /// </summary>
    public void BeginLease(string key)
    {
        _leases.Add(key);
        Calls.Invoke(history.NextProcess(), new Transaction(HistoryStep.Append(key, 0)));
    }

    /// <summary>Records the success of a call, with the values that it has read.</summary>
    public void Complete(OperationId call, Func<string, string?> valueOf) => Calls.Complete(call, new Transaction(
        Calls[call].Input.Steps.Select(step => step.Action == TransactionAction.Append ? step
            : Lists.Contains(step.Key, StringComparer.Ordinal) || IsMark(step.Key)
                ? HistoryStep.ReadList(step.Key, ElementsOf(valueOf(step.Key)))
            : HistoryStep.ReadList(step.Key, valueOf(step.Key) is null ? [0] : []))));

    /// <summary>Completes a call that has read all lists and accounts, and compares them with the books.</summary>
    public void Audit(string reader, OperationId call, Func<string, string?> valueOf)
    {
        Complete(call, valueOf);
        CheckSum(reader, valueOf);
        var elements = Lists.SelectMany(key => ElementsOf(valueOf(key))).ToLookup(number => number);
        foreach (var entry in _entries)
        {
            var (write, found) = (Calls[entry.Call], elements[entry.Call.Index].Count());
            if (found == 0
                ? write.Outcome == OperationOutcome.Completed && write.ReturnPosition < Calls[call].InvokePosition
                : write.Outcome == OperationOutcome.Failed || found != entry.Lists.Length)
            {
                throw new SimulationFailedException(
                    $"{reader} has {found} elements of {write.Input}, whose outcome is {write.Outcome} (I-104)");
            }
        }

        foreach (var account in Accounts)
        {
            var expected = OpeningBalance + _entries.Where(entry => elements.Contains(entry.Call.Index))
                .Sum(entry => entry.ChangeOf(account));
            if (BalanceOf(valueOf(account)) != expected)
            {
                throw new SimulationFailedException(
                    $"{reader} has {BalanceOf(valueOf(account))} in {account}, instead of {expected} (I-104)");
            }
        }
    }

    private static bool IsMark(string key) => key is [_, '+', ..];

    private static IEnumerable<long> ElementsOf(string? list) =>
        (list ?? string.Empty).Split(';', StringSplitOptions.RemoveEmptyEntries)
            .Select(element => long.Parse(element, CultureInfo.InvariantCulture));

    private readonly record struct Entry(
        OperationId Call, string[] Lists, (string From, string To, int Amount) Transfer)
    {
        public int ChangeOf(string account) =>
            string.Equals(account, Transfer.To, StringComparison.Ordinal) ? Transfer.Amount
            : string.Equals(account, Transfer.From, StringComparison.Ordinal) ? -Transfer.Amount
            : 0;
    }
}
