using System.Globalization;
using System.Text;
using System.Text.Json;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Running;
using Sampan.Steps;

namespace Sampan.Dtm;

/// <summary>Calls the branches of transactions as DTM does.</summary>
internal sealed class DtmCalls(IHttpClientFactory clients, Func<DateTimeOffset> clock) : ISagaCalls
{
    /// <summary>The first step of a message: its sender has not submitted it yet.</summary>
    public const string Prepared = "prepared";

    private const string MessageOperation = "msg";

    // A sender that has not submitted by then has probably ended, and is asked. timeout_to_fail replaces this time.
    private static readonly TimeSpan _submitTime = TimeSpan.FromSeconds(35);

    private static readonly TimeSpan _timeoutMax = TimeSpan.FromDays(3_650);

    /// <summary>DTM's barrier answers the repeated call of an undone step with a success.</summary>
    public bool RefusesUndoneSteps => false;

    /// <summary>The name of a step, which is also the ID of its branch.</summary>
    public static string NameOf(int index) => (index + 1).ToString("00", CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public string? FindObstacle(SagaRecord record) => DtmTransaction.Read(record.Input) is { Steps: { } steps }
        && record.Steps.Select(step => step.Name).SkipWhile(name => name is Prepared)
            .SequenceEqual(steps.Select((_, index) => NameOf(index)), StringComparer.Ordinal)
            ? null
            : "its input is not a transaction of DTM with these steps";

    /// <inheritdoc/>
    public JsonElement IdentityOf(JsonElement input) => DtmTransaction.Read(input) is { } transaction
        ? JsonSerializer.SerializeToElement(transaction.Identity, DtmJson.Named.DtmTransaction)
        : input;

    /// <summary>A message has no time limit: once its sender has committed, it must be delivered.</summary>
    public TimeSpan? TimeLimitOf(SagaRecord record) =>
        Read(record) is { IsMessage: false } saga ? Seconds(saga.TimeoutToFail, _timeoutMax) : null;

    /// <inheritdoc/>
    public TimeSpan? CallLimitOf(SagaRecord record) => Seconds(Read(record).RequestTimeout, TimeSpan.FromDays(1));

    /// <inheritdoc/>
    public async Task<CallOutcome> CallAsync(SagaEntry saga, SagaPosition at, CancellationToken stop)
    {
        var step = saga.Record.Steps[at.Step].Name;
        var transaction = Read(saga.Record);
        var decision = DtmDecisions.Find(saga.Record);
        if (step is Prepared)
        {
            return await DecideAsync(saga, transaction, decision, stop).ConfigureAwait(false);
        }

        var index = int.Parse(step, CultureInfo.InvariantCulture) - 1;
        var isUndo = at.State == SagaState.Undoing;
        var (action, payload) = (transaction.Steps?[index], transaction.Payloads?.ElementAtOrDefault(index));
        return await SendAsync(
            transaction with { BranchHeaders = decision?.BranchHeaders ?? transaction.BranchHeaders },
            new Branch(step, isUndo ? "compensate" : "action"),
            isUndo ? action?.Compensate : action?.Action,
            payload,
            stop).ConfigureAwait(false);
    }

    private static DtmTransaction Read(SagaRecord record) => DtmTransaction.Read(record.Input) ?? new DtmTransaction();

    private static TimeSpan? Seconds(long seconds, TimeSpan most) =>
        seconds > 0 ? TimeSpan.FromSeconds(Math.Min(seconds, most.TotalSeconds)) : null;

    private async Task<CallOutcome> DecideAsync(
        SagaEntry saga, DtmTransaction transaction, DtmDecision? decision, CancellationToken stop)
    {
        var now = clock();
        if (decision is not null)
        {
            return !decision.IsSubmitted ? new CallOutcome(CallResult.Refused, "the sender aborted it")
                : decision.Due <= now ? new CallOutcome(CallResult.Done, string.Empty)
                : NotDue(decision.Due - now);
        }

        var rest = saga.Record.At + (Seconds(transaction.TimeoutToFail, _timeoutMax) ?? _submitTime) - now;
        return rest > TimeSpan.Zero
            ? NotDue(rest)
            : await SendAsync(
                transaction, new Branch("00", MessageOperation), transaction.QueryPrepared, payload: null, stop)
                .ConfigureAwait(false);
    }

    private static CallOutcome NotDue(TimeSpan wait) => new(CallResult.NotDue, string.Empty) { Wait = wait };

    private async Task<CallOutcome> SendAsync(
        DtmTransaction transaction, Branch branch, string? url, string? payload, CancellationToken stop)
    {
        // As in DTM, this also holds for the query: a message without its address is delivered.
        if (string.IsNullOrEmpty(url))
        {
            return new CallOutcome(CallResult.Done, string.Empty);
        }

        var query = $"gid={Uri.EscapeDataString(transaction.Gid ?? string.Empty)}&trans_type={transaction.TransType}"
            + $"&branch_id={branch.Id}&op={branch.Operation}";
        using var request = new HttpRequestMessage(
            string.IsNullOrEmpty(payload) ? HttpMethod.Get : HttpMethod.Post,
            $"{url}{(url.Contains('?', StringComparison.Ordinal) ? '&' : '?')}{query}");
        if (!string.IsNullOrEmpty(payload))
        {
            request.Content = new StringContent(payload, Encoding.UTF8, "application/json");
        }

        foreach (var (name, value) in transaction.BranchHeaders ?? [with(StringComparer.Ordinal)])
        {
            // .NET keeps headers such as Content-Type with the content, where they replace the default.
            if (!request.Headers.TryAddWithoutValidation(name, value) && request.Content is { } content
                && name.StartsWith("Content-", StringComparison.OrdinalIgnoreCase)
                && !name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase))
            {
                content.Headers.ContentType = name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase)
                    ? null
                    : content.Headers.ContentType;
                content.Headers.TryAddWithoutValidation(name, value);
            }
        }

        // Only the actions of a saga and the decision about a message can be refused.
        var canRefuse = branch.Operation is MessageOperation
            || (branch.Operation is "action" && !transaction.IsMessage);
        return await HttpCall.SendAsync(
            clients, request, (response, token) => ReadAsync(response, canRefuse, token), stop)
            .ConfigureAwait(false);
    }

    private static async Task<CallOutcome> ReadAsync(
        HttpResponseMessage response, bool canRefuse, CancellationToken stop)
    {
        var (isOngoing, isFailure) = await SearchAsync(response, stop).ConfigureAwait(false);
        var status = (int)response.StatusCode;
        var reason = $"{HttpCall.AddressOf(response.RequestMessage)} answered {status}";
        return status == 425 || isOngoing
                ? new CallOutcome(CallResult.Busy, $"{reason}: it still runs")
            : status == 409 || isFailure
                ? new CallOutcome(canRefuse ? CallResult.RefusedInPart : CallResult.Unknown, $"{reason}: FAILURE")
            : status == 200 ? new CallOutcome(CallResult.Done, string.Empty)
            : new CallOutcome(CallResult.Unknown, reason);
    }

    // DTM searches the whole answer. Each round keeps the end of the previous one, where a word can have begun.
    private static async Task<(bool IsOngoing, bool IsFailure)> SearchAsync(
        HttpResponseMessage response, CancellationToken stop)
    {
        const int Kept = 6;
        var bytes = new byte[4_096];
        var (isOngoing, isFailure) = (false, false);
        var stream = await response.Content.ReadAsStreamAsync(stop).ConfigureAwait(false);
        await using (stream.ConfigureAwait(false))
        {
            while (await stream.ReadAsync(bytes.AsMemory(Kept), stop).ConfigureAwait(false) is > 0 and var count)
            {
                isOngoing |= bytes.AsSpan(0, Kept + count).IndexOf("ONGOING"u8) >= 0;
                isFailure |= bytes.AsSpan(0, Kept + count).IndexOf("FAILURE"u8) >= 0;
                bytes.AsSpan(count, Kept).CopyTo(bytes);
            }
        }

        return (isOngoing, isFailure);
    }

    private readonly record struct Branch(string Id, string Operation);
}
