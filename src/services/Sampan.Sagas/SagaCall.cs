using System.Data.Common;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Records;
using Sampan.Steps;

namespace Sampan;

/// <summary>
/// A call of a step or of its undo. Repeated calls have the same key. Endpoints take it as a parameter, which is read
/// from the header <c>Idempotency-Key</c>.
/// </summary>
public sealed class SagaCall
{
    /// <summary>The header with the key of a call.</summary>
    public const string HeaderName = "Idempotency-Key";

    /// <summary>The header with the tenant of a saga or a message.</summary>
    internal const string TenantHeaderName = "sampan-tenant";

    /// <summary>The error of a transactional class that calls the inbox itself.</summary>
    internal const string AlreadyInInbox =
        "This class has [Transactional], so it already runs in the transaction of the inbox. Remove RunOnceAsync.";

    private const string Undo = "undo";
    private const string Final = "final";

    /// <summary>Creates a call.</summary>
    /// <param name="saga">The UUID of the saga.</param>
    /// <param name="step">The name of the step.</param>
    /// <param name="isUndo">Whether this is the undo of the step.</param>
    /// <param name="isFinal">Whether the step must succeed, because an earlier one cannot be undone.</param>
    public SagaCall(string saga, string step, bool isUndo = false, bool isFinal = false) =>
        (Saga, Step, IsUndo, IsFinal) = (saga, step, isUndo, isFinal);

    private SagaCall(string problem)
        : this(string.Empty, string.Empty) => Problem = problem;

    /// <summary>The UUID of the saga.</summary>
    public string Saga { get; }

    /// <summary>The name of the step.</summary>
    public string Step { get; }

    /// <summary>Whether this is the undo of the step.</summary>
    public bool IsUndo { get; }

    /// <summary>
    /// Whether the step must succeed, because an earlier one cannot be undone. If it is refused, it is called again.
    /// </summary>
    public bool IsFinal { get; }

    /// <summary>The value of the header: the same for each repetition of this call.</summary>
    public string Key => $"\"{Saga}/{Step}{(IsUndo ? $"/{Undo}" : IsFinal ? $"/{Final}" : string.Empty)}\"";

    /// <summary>
    /// The results of the steps that are done, for steps in code and for functions that create a body. An endpoint gets
    /// no results: it has only the body of its request.
    /// </summary>
    public SagaResults Results { get; internal init; } = SagaResults.None;

    /// <summary>How the saga ends, for the code or the body of its step at the end; otherwise null.</summary>
    public SagaResult? Outcome { get; internal init; }

    /// <summary>The tenant of the saga, in the application that executes it.</summary>
    internal Tenants.Tenant? Tenant { get; set; }

    /// <summary>Is told when the work of the inbox begins; null outside of an application.</summary>
    internal InboxAttempts? Attempts { get; set; }

    /// <summary>The other uses of inboxes by the same code; null if the application created the call.</summary>
    internal InboxUses? Uses { get; set; }

    /// <summary>Is told each answer of the inbox.</summary>
    internal Action<SagaAnswer>? Answered { private get; set; }

    /// <summary>Whether this call confirms a reservation.</summary>
    internal bool IsConfirm => !IsUndo && Step.EndsWith(".confirm", StringComparison.Ordinal);

    /// <summary>Whether this is the delivery of a message, which has no result.</summary>
    internal bool IsMessage { get; init; }

    /// <summary>The JSON options of the application; null for the defaults of ASP.NET Core.</summary>
    internal JsonSerializerOptions? Json { get; set; }

    /// <summary>The database of the inbox; null if the connection decides.</summary>
    internal InboxDialect? Dialect { get; private set; }

    /// <summary>The beginning of the inbox's keys in the key-value store.</summary>
    internal string KeyPrefix { get; private set; } = "sampan-inbox/";

    /// <summary>How long the key-value store remembers the call.</summary>
    internal TimeSpan KeepKeys { get; private set; } = KeyInbox.KeepMin;

    /// <summary>The tenant within which the ID is unique; null if it is unique among all tenants.</summary>
    internal Tenants.Tenant? IdOwner { get; init; }

    /// <summary>Is called when the application uses the inbox. Returns why it must not; null if it may.</summary>
    internal Func<string?>? FindObstacle { private get; set; }

    /// <summary>Why the request is not the call of a saga; null if it is.</summary>
    private string? Problem { get; }

    /// <summary>
    /// Reads the header of a request. If it is not correct, the methods of the inbox answer 400. If the inbox refuses
    /// the call, the response reports that refusal, whatever the endpoint returns.
    /// </summary>
    public static ValueTask<SagaCall> BindAsync(HttpContext httpContext)
    {
        ArgumentNullException.ThrowIfNull(httpContext);
        var call = Read(httpContext);
        call.Attempts = httpContext.RequestServices?.GetService<InboxAttempts>();
        call.Uses = httpContext.Features.Get<InboxUses>();
        if (call.Uses is null && httpContext.RequestServices is { } services)
        {
            call.Uses = new InboxUses(services) { TryAbandonAsync = () => ConflictHeader.TryAnswerAsync(httpContext) };
        }

        httpContext.Features.Set(call.Uses);
        call.Answered = RefusalHeader.Of(httpContext).Report;
        return ValueTask.FromResult(call);
    }

    /// <summary>
    /// Runs a step in a transaction of this connection, unless an earlier call has done so or the step has been undone.
    /// The work gets the transaction. If it throws a <see cref="SagaRefusedException"/>, the step is refused for good.
    /// Other exceptions roll everything back, and the saga calls again.
    /// </summary>
    public Task<SagaAnswer> RunOnceAsync(DbConnection connection, Func<DbTransaction, Task> work) =>
        InboxCall.ExecuteAsync(this, isUndo: false, connection, work, result: null);

    /// <summary>
    /// Like <see cref="RunOnceAsync(DbConnection, Func{DbTransaction, Task})"/>, for a step with a result. The result
    /// is stored in the same transaction, and a repeated call gets the result of the first one.
    /// </summary>
    public Task<SagaAnswer> RunOnceWithResultAsync<TResult>(
        DbConnection connection, Func<DbTransaction, Task<TResult>> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        var answer = SagaAnswer.Done;
        return InboxCall.ExecuteAsync(
            this,
            isUndo: false,
            connection,
            async transaction => answer = WorkResult.AnswerOf(this, await work(transaction).ConfigureAwait(false)),
            () => answer);
    }

    /// <summary>
    /// Undoes a step in a transaction of this connection, if the step has run and has not been undone. Otherwise a late
    /// call of the step will not run.
    /// </summary>
    public Task<SagaAnswer> UndoOnceAsync(DbConnection connection, Func<DbTransaction, Task> work) =>
        InboxCall.ExecuteAsync(this, isUndo: true, connection, work, result: null);

    /// <summary>
    /// Runs a step in a transaction of the key-value store, unless an earlier call has done so or the step has been
    /// undone. If the work throws a <see cref="SagaRefusedException"/>, the step is refused for good. After other
    /// exceptions, nothing is written, and the saga calls again. The work can run several times, but only the writes of
    /// one run take effect.
    /// </summary>
    public Task<SagaAnswer> RunOnceAsync(KeyValueStore store, Func<KeyTransaction, Task> work) =>
        new KeyInbox(this, store, KeyInbox.WithoutResult(this, work)).ExecuteAsync(isUndo: false);

    /// <summary>
    /// Like <see cref="RunOnceAsync(KeyValueStore, Func{KeyTransaction, Task})"/>, for a step with a result. A repeated
    /// call gets the result of the first one.
    /// </summary>
    public Task<SagaAnswer> RunOnceWithResultAsync<TResult>(
        KeyValueStore store, Func<KeyTransaction, Task<TResult>> work)
    {
        ArgumentNullException.ThrowIfNull(work);
        return new KeyInbox(
            this, store, async keys => WorkResult.AnswerOf(this, await work(keys).ConfigureAwait(false)))
            .ExecuteAsync(isUndo: false);
    }

    /// <summary>
    /// Undoes a step in a transaction of the key-value store, if the step has run and has not been undone. Otherwise a
    /// late call of the step will not run.
    /// </summary>
    public Task<SagaAnswer> UndoOnceAsync(KeyValueStore store, Func<KeyTransaction, Task> work) =>
        new KeyInbox(this, store, KeyInbox.WithoutResult(this, work)).ExecuteAsync(isUndo: true);

    /// <summary>Returns this call with other settings for the inbox in the key-value store.</summary>
    /// <param name="prefix">
    /// The beginning of the inbox's keys; by default <c>sampan-inbox/</c>. A step, its confirmation and its undo need
    /// the same prefix.
    /// </param>
    /// <param name="keep">How long the key remains after the last call: from 30 days, the default, to 3,650.</param>
    public SagaCall WithInboxKeys(string? prefix = null, TimeSpan? keep = null)
    {
        var call = (SagaCall)MemberwiseClone();
        call.KeyPrefix = prefix is { Length: 0 }
            ? throw new ArgumentException("The prefix is empty; use one such as \"bank/inbox/\".", nameof(prefix))
            : prefix ?? KeyPrefix;
        call.KeepKeys = KeyInbox.CheckRetention(keep ?? KeepKeys, nameof(keep));
        return call;
    }

    /// <summary>Returns this call for a database that the inbox does not recognize by its connection.</summary>
    public SagaCall WithDialect(InboxDialect dialect)
    {
        ArgumentNullException.ThrowIfNull(dialect);
        var call = (SagaCall)MemberwiseClone();
        call.Dialect = dialect;
        return call;
    }

    /// <summary>Reads the headers of a request.</summary>
    internal static SagaCall Read(HttpContext request)
    {
        var call = Parse(request.Request.Headers[HeaderName].ToString());
        call.Json = LossWarnings.ForResults(request.RequestServices);
        call.Tenant = Tenants.Tenant.Parse(request.Request.Headers[TenantHeaderName]);
        return call;
    }

    /// <summary>Returns the copy for a transactional step, whose methods for the inbox throw.</summary>
    internal SagaCall WithoutInbox()
    {
        var call = (SagaCall)MemberwiseClone();
        call.FindObstacle = () => AlreadyInInbox;
        return call;
    }

    /// <summary>Returns an answer of the inbox, and reports it too, because the application may ignore it.</summary>
    internal SagaAnswer Report(SagaAnswer answer)
    {
        Uses?.IsOpen = false;
        Answered?.Invoke(answer);
        return answer;
    }

    /// <summary>Notes that the inbox is used, and returns <see cref="FindMistake"/>.</summary>
    internal string? Begin(bool isUndo)
    {
        if (FindObstacle?.Invoke() is { } obstacle)
        {
            throw new InvalidOperationException(obstacle);
        }

        Uses?.RequireNoConflict();
        Uses?.IsOpen = true;
        return FindMistake(isUndo);
    }

    /// <summary>Why an endpoint for steps, or one for undos, does not accept the call; null if it does.</summary>
    internal string? FindMistake(bool isUndo) => Problem is null && IsUndo != isUndo
        ? $"The header {HeaderName} is {Key}, but this URL {(isUndo ? "undoes" : "runs")} the step, and expects "
            + $"{new SagaCall(Saga, Step, isUndo).Key}. Compare the URLs of the saga."
        : Problem;

    /// <summary>Returns the JSON of a result for the inbox; null if there is none. Throws if it is too large.</summary>
    internal string? WriteResult(SagaAnswer? answer)
    {
        var json = answer?.WriteResult?.Invoke(Json);
        return Encoding.UTF8.GetByteCount(json ?? string.Empty) is var size and > SagaJson.ValuesBytesMax
            ? throw new InvalidOperationException(
                $"The result of {Step} has {size:N0} bytes as JSON; it can have {SagaJson.ValuesBytesMax:N0}.")
            : json;
    }

    /// <summary>When the saga began, which UUIDs of version 7 contain; otherwise null.</summary>
    internal DateTime? FindStart() => Guid.TryParse(Saga, out var uuid) && uuid.Version == 7
        ? DateTime.UnixEpoch.AddMilliseconds(
            long.Parse(uuid.ToString("N").AsSpan(0, 12), NumberStyles.HexNumber, CultureInfo.InvariantCulture))
        : null;

    private static SagaCall Parse(string header)
    {
        var parts = header.Trim().Trim('"').Split('/');
        if (parts.Length is 2 or 3 && Guid.TryParse(parts[0], out _) && parts[1].Length > 0)
        {
            switch (parts.ElementAtOrDefault(2))
            {
                case null: return new SagaCall(parts[0], parts[1]);
                case Undo: return new SagaCall(parts[0], parts[1], isUndo: true);
                case Final: return new SagaCall(parts[0], parts[1], isFinal: true);
            }
        }

        return new SagaCall(
            $"The header {HeaderName} is {(header.Length == 0 ? "missing" : header)}. "
            + "A saga sends \"UUID/STEP\", \"UUID/STEP/undo\" or \"UUID/STEP/final\".");
    }
}
