using Sampan.Guarding;
using Sampan.TestSupport;

namespace Sampan.Embedding.Tests;

/// <summary>Purpose: the rules of docs/internals/trust.md hold for every input of the table.</summary>
public sealed class TrustTests
{
    private static readonly Doubts[] _singles = [.. Enum.GetValues<Doubts>().Where(one => int.IsPow2((int)one))];

    // Three causes at once cover every combination that a rule looks at.
    private static readonly Trust[] _all =
    [
        .. (from state in Enum.GetValues<TrustState>()
            from causes in Enumerable.Range(0, 1 << _singles.Length)
            where int.PopCount(causes) <= 3
            select new Trust(state, (Doubts)causes)).Where(trust => trust.IsValid),
    ];

    private static IEnumerable<Row> Rows =>
        from trust in _all
        from happened in Enum.GetValues<TrustEvent>()
        from doubts in _singles.Prepend(Doubts.None)
        from isAccepted in (bool[])[false, true]
        let step = trust.After(happened, doubts, isAccepted)
        select new Row(trust, happened, doubts, isAccepted, step.Next, step.Actions);

    [Fact]
    public void No_input_breaks_a_rule()
    {
        var broken =
            Rows.Select(row => (Rule: FindBrokenRule(row), Row: row)).FirstOrDefault(one => one.Rule is not null);
        Assert.True(broken.Rule is null, $"{broken.Rule}: {broken.Row}");
    }

    [Fact]
    public void The_page_shows_every_change_and_every_cause()
    {
        var page = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs/internals/trust.md"));
        var changes = Rows.Where(row => row.Next.State != row.Trust.State)
            .Select(row => (row.Event, From: row.Trust.State, To: row.Next.State)).Distinct().Order().ToArray();
        var lines = from change in changes
                    group change by (change.Event, change.To) into same
                    orderby same.Key
                    select $"| `{same.Key.Event}` | {string.Join(", ", same.Select(one => $"`{one.From}`"))} | "
                        + $"`{same.Key.To}` |";
        var shown = page.Split('\n').Where(line => Enum.GetNames<TrustEvent>()
            .Any(name => line.StartsWith($"| `{name}` |", StringComparison.Ordinal)));

        Assert.Equal(lines, shown.Select(line => string.Join('|', line.Split('|')[..4]) + '|'));
        Assert.All(_singles, cause => Assert.Contains($"\n| `{cause}` |", page));
    }

    [Fact]
    public void A_replica_decides_alone_only_when_no_other_one_can_help()
    {
        double[] waits = [0, 1.9, 2, 14, 15, 59, 60];
        foreach (var (bits, timeouts) in Enumerable.Range(0, 64).SelectMany(bits => waits.Select(wait => (bits, wait))))
        {
            var found = new PeerFindings(Bit(0), Bit(1), Bit(2), Bit(3), Bit(4), Bit(5), timeouts);
            Assert.Equal(found.Agrees, found.AfterComparison == TrustEvent.PeerAgrees);
            foreach (var happened in (TrustEvent?[])[found.AfterComparison, found.ForWrongState])
            {
                var isAlone = happened is TrustEvent.NoPeerServes or TrustEvent.PeerMissing;
                Assert.False(isAlone && (found.Serves || (found.IsPending && timeouts < 60)), $"{found}");
                Assert.False(happened == TrustEvent.NoPeerServes && !found.IsComplete, $"{found}");
                Assert.False(happened == TrustEvent.PeerMissing && timeouts < 2, $"{found}");
            }

            Assert.False(timeouts == 60 && !found.Serves && found.AfterComparison is null, $"{found}");

            bool Bit(int number) => (bits & (1 << number)) != 0;
        }
    }

    [Fact]
    public void Of_replicas_that_differ_only_a_majority_keeps_serving()
    {
        var ballots = from members in Enumerable.Range(1, 7)
                      from agreeing in Enumerable.Range(1, members)
                      from opposed in Enumerable.Range(0, members - agreeing + 1)
                      from outvoting in Enumerable.Range(0, opposed + 1)
                      from mayWait in (bool[])[false, true]
                      select new Ballot(members, agreeing, opposed, outvoting, mayWait);
        Assert.All(ballots, ballot =>
        {
            var isFinal = !ballot.MayWait || ballot.Agreeing + ballot.Opposed == ballot.Members;
            Assert.Equal(ballot.Agreeing > ballot.Members / 2, ballot.Result == BallotResult.Agreed);
            Assert.Equal(ballot.Outvoting > ballot.Members / 2, ballot.Result == BallotResult.Outvoted);
            Assert.False(ballot.Result == BallotResult.Undecided && ballot.Opposed > 0 && isFinal);
            Assert.False(ballot.Result == BallotResult.Disputed && (ballot.Opposed == 0 || !isFinal));
        });
    }

    [Fact]
    public void An_answer_about_a_digest_has_the_fields_of_version_04()
    {
        const string Fields = "0107000000000000000100000009" + "04" + "08000000" + "05000000";
        var answer = new DigestAnswer(new(TrustState.Unverifiable, Doubts.LostRecord), true, 7, new byte[] { 9 }, 5);
        var read = DigestAnswer.TryDecode(Convert.FromHexString($"02{Fields}"))!.Value;

        Assert.Equal($"00{Fields}", Convert.ToHexString(answer.Encode()));
        Assert.Equal(answer with { Digest = read.Digest }, read);
        Assert.Equal([9], read.Digest.ToArray());
        Assert.Null(DigestAnswer.TryDecode([0]));
    }

    private static string? FindBrokenRule(Row row)
    {
        var (before, after) = (row.Trust, row.Next);
        var isAlone = row.Event is TrustEvent.NoPeerServes or TrustEvent.PeerMissing && before.Compares
            && !before.IsDisputed && row.Doubts != Doubts.Disputed;
        var isSettled = row.Event == TrustEvent.Settled;
        var endsDispute = isSettled || after.IsWrong || row.Event == TrustEvent.CopyInstalled;
        var kept = isSettled ? before.Causes & ~Doubts.Disputed : before.Causes;
        var isUnverified = before.Has(Doubts.LostRecord)
            || (before.Has(Doubts.Crashed) && row.Event == TrustEvent.PeerMissing);
        var isHarmless = !before.Has(Doubts.LostRecord | Doubts.Crashed) && row.Doubts == Doubts.None;
        (bool IsBroken, string Rule)[] rules =
        [
            (!after.Serves && !after.Causes.HasFlag(kept), "No doubt hides another one"),
            (before.IsDisputed && !after.IsDisputed && !endsDispute, "Only a majority or an operator ends a dispute"),
            (isSettled && !before.IsDisputed && after != before, "A settlement ends nothing but a dispute"),
            (before.IsWrong && !after.IsWrong && row.Event != TrustEvent.CopyInstalled, "Only a copy repairs"),
            (row.Event == TrustEvent.CopyInstalled && !after.Serves, "A copy ends all doubts"),
            (row.Event == TrustEvent.Found && after.Has(Doubts.Wrong) != after.IsWrong, "A wrong state does not serve"),
            (isAlone && !row.IsAccepted && isUnverified && after.Serves, "Nothing unverified is served"),
            (isAlone && isUnverified && after.Serves && !row.Actions.HasFlag(TrustActions.Warn), "Nothing is silent"),
            (isAlone && isHarmless && !after.Serves, "A replica against which nothing speaks serves"),
            (isAlone && row.IsAccepted && !after.Serves, "AcceptChanges ends every doubt"),
            (after.IsRefused && after.State != before.State && row.Actions != TrustActions.Report, "It is logged"),
            (row.Actions.HasFlag(TrustActions.SaveState) && !after.Serves, "Only a trusted state is saved"),
            (row.Actions.HasFlag(TrustActions.AskForCopy) && !after.IsWrong, "Only a wrong state is replaced"),
        ];
        return Array.Find(rules, rule => rule.IsBroken).Rule;
    }

    private readonly record struct Row(
        Trust Trust, TrustEvent Event, Doubts Doubts, bool IsAccepted, Trust Next, TrustActions Actions);
}
