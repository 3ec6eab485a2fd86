using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Sampan.Plan;
using Sampan.Records;
using Sampan.Steps;

namespace Sampan;

/// <summary>
/// Describes the steps of a saga, in their order. If one is refused, the earlier ones are undone. Steps after the first
/// one without an undo must succeed: they are called until they do.
/// </summary>
/// <typeparam name="T">The input, which all steps get.</typeparam>
public sealed partial class SagaBuilder<T>
{
    private const int StepsMax = 50;
    private const DynamicallyAccessedMemberTypes Constructors = DynamicallyAccessedMemberTypes.PublicConstructors;

    private readonly List<StepDefinition> _steps = [];
    private readonly List<StepGroup<T>> _groups = [];

    internal SagaBuilder()
    {
    }

    /// <summary>
    /// How long after its start a saga retries a failing step before it undoes the steps. It does not apply to undos,
    /// nor to steps after the first one without an undo. It begins again after each <see cref="WaitFor"/>.
    /// </summary>
    public TimeSpan TimeLimit { get; set; } = TimeSpan.FromMinutes(1);

    /// <summary>
    /// How long one call of a step or an undo can take. Then it is canceled and counts as an error. Without this
    /// setting, the limit is 30 seconds; for a step in code, it is <see cref="TimeLimit"/> if that is longer.
    /// </summary>
    public TimeSpan? CallLimit { get; set; }

    /// <summary>
    /// How long the cluster keeps a finished saga. Until then, its ID cannot begin another one. The default is 30 days.
    /// </summary>
    public TimeSpan KeepResults { get; set; } = Persistence.SagaStore.DefaultKeep;

    /// <summary>
    /// A step that posts the input as JSON. The answer 200 means that it is done, and 422 that it is refused.
    /// Everything else is an error, after which the call is repeated.
    /// </summary>
    /// <param name="name">The name, unique in the saga. Later versions of the program keep it.</param>
    /// <param name="url">The endpoint, such as <c>http://bank-a/withdraw</c>.</param>
    /// <param name="undo">The endpoint that reverses the step.</param>
    public SagaBuilder<T> Post(string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url, string? undo = null)
        => AddHttp(new SagaStepRecord { Name = name, Undo = undo is not null }, url, undo);

    /// <summary>The same for a step whose answer is a result for later steps, undos and the caller.</summary>
    /// <typeparam name="TResult">The JSON of the answer. Only the members of this type are stored.</typeparam>
    public SagaBuilder<T> Post<TResult>(
        string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url, string? undo = null) =>
        AddHttp(new SagaStepRecord { Name = name, Undo = undo is not null, Result = true }, url, undo)
            .Returning<TResult>();

    /// <summary>A step that posts the input as JSON, but changes nothing. So it needs no undo.</summary>
    /// <param name="name">The name, unique in the saga.</param>
    /// <param name="url">The endpoint.</param>
    public SagaBuilder<T> Check(string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url) =>
        AddHttp(new SagaStepRecord { Name = name, Check = true }, url, undo: null);

    /// <summary>The same for a check whose answer is a result, such as a price.</summary>
    /// <typeparam name="TResult">The JSON of the answer.</typeparam>
    public SagaBuilder<T> Check<TResult>(string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url) =>
        AddHttp(new SagaStepRecord { Name = name, Check = true, Result = true }, url, undo: null).Returning<TResult>();

    /// <summary>
    /// A step that is code of this program. Its parameters come from dependency injection. It can be undone if it is an
    /// <see cref="IUndoableStep{T}"/>, and it is a reservation if it is an <see cref="IConfirmableStep{T}"/>. With a
    /// <see cref="TransactionalAttribute{TDatabase}"/>, it runs in a transaction, behind the inbox.
    /// </summary>
    /// <typeparam name="TStep">The class.</typeparam>
    /// <param name="name">The name, unique in the saga.</param>
    public SagaBuilder<T> Step<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>(
        string name)
        where TStep : ISagaStep<T>
    {
        var hasConfirm = typeof(IConfirmableStep<T>).IsAssignableFrom(typeof(TStep));
        return Add(
            new SagaStepRecord { Name = name, Undo = typeof(IUndoableStep<T>).IsAssignableFrom(typeof(TStep)) },
            provider => new CodeStep<T, TStep>(provider, SampanSagaExtensions.TypeOf<T>(provider)),
            isCode: true)
            .Change(nameof(Step), step => step with { HasConfirm = hasConfirm });
    }

    /// <summary>The same for a step that answers with <see cref="SagaAnswer.DoneWith"/>.</summary>
    /// <typeparam name="TStep">The class.</typeparam>
    /// <typeparam name="TResult">The result.</typeparam>
    public SagaBuilder<T> Step<[DynamicallyAccessedMembers(Constructors)] TStep, TResult>(string name)
        where TStep : ISagaStep<T> => Step<TStep>(name).Returning<TResult>();

    /// <summary>
    /// The step at the end, which runs both after a success and after the undos. It posts a <see cref="SagaEnd{T}"/>,
    /// and is retried until it succeeds.
    /// </summary>
    public SagaBuilder<T> Finally(string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url) =>
        AddHttp(new SagaStepRecord { Name = name, Finally = true }, url, undo: null);

    /// <summary>The same in code, which reads <see cref="SagaCall.Outcome"/>. It is never undone.</summary>
    /// <typeparam name="TStep">The class.</typeparam>
    public SagaBuilder<T> Finally<[DynamicallyAccessedMembers(Constructors)] TStep>(string name)
        where TStep : ISagaStep<T> => Step<TStep>(name)
        .Change(nameof(Finally), step => step with
        {
            Record = new SagaStepRecord { Name = name, Finally = true },
            HasConfirm = false,
        });

    /// <summary>
    /// Sets what the preceding step and its undo post. The function gets the input and a call with the earlier
    /// <see cref="SagaCall.Results"/>. It runs for each retry, and must return the same value each time.
    /// </summary>
    public SagaBuilder<T> WithBody<TBody>(Func<T, SagaCall, TBody> body) =>
        ChangeHttp(nameof(WithBody), (name, http) => http with { Body = WriterOf(name, body) });

    /// <summary>
    /// Sets what the undo of the preceding step posts. The result of that step is missing if its answer was lost.
    /// </summary>
    public SagaBuilder<T> WithUndoBody<TBody>(Func<T, SagaCall, TBody> body) =>
        ChangeHttp(nameof(WithUndoBody), (name, http) => http.Undo is null
            ? throw new ArgumentException($"WithUndoBody follows the step \"{name}\", which has no undo.", nameof(body))
            : http with { UndoBody = WriterOf(name, body) });

    /// <summary>
    /// Sends the preceding step and its undo with a client of <c>AddHttpClient</c>, for example one that adds a token.
    /// That client no longer follows redirects, and the call limit replaces its timeout for these calls.
    /// </summary>
    public SagaBuilder<T> WithClient(string name)
    {
        ArgumentException.ThrowIfNullOrEmpty(name);
        return ChangeHttp(nameof(WithClient), (_, http) => http with { Client = name });
    }

    /// <summary>Replaces <see cref="CallLimit"/> for the preceding step and its undo.</summary>
    public SagaBuilder<T> WithCallLimit(TimeSpan limit) =>
        Change(nameof(WithCallLimit), step => step with { CallLimit = limit });

    /// <summary>Sets the delays before the retries of the preceding step and its undo. The last one repeats.</summary>
    public SagaBuilder<T> WithRetryDelays(TimeSpan first, params TimeSpan[] later)
    {
        ArgumentNullException.ThrowIfNull(later);
        return Change(nameof(WithRetryDelays), step => step with { RetryDelays = [first, .. later] });
    }

    /// <summary>Returns the definition, or throws if it is wrong.</summary>
    internal SagaDefinition Build(string saga)
    {
        if (_steps.Count is 0 or > StepsMax)
        {
            throw new ArgumentException(
                $"The saga \"{saga}\" has {_steps.Count} steps; it must have 1 to {StepsMax}.", nameof(saga));
        }

        CheckTime(saga, nameof(TimeLimit), TimeLimit, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));
        if (CallLimit is { } callLimit)
        {
            CheckTime(saga, nameof(CallLimit), callLimit, TimeSpan.FromSeconds(1), TimeSpan.FromDays(1));
        }

        CheckTime(saga, nameof(KeepResults), KeepResults, TimeSpan.FromMinutes(1), TimeSpan.FromDays(3650));
        CheckSteps(saga);
        return new SagaDefinition(saga, _steps, TimeLimit, CallLimit, KeepResults);
    }

    private void CheckSteps(string saga)
    {
        var pivot = SagaPlan.PivotOf([.. _steps.Select(step => step.Record)]);
        var (second, day, waitLeft) = (TimeSpan.FromSeconds(1), TimeSpan.FromDays(1), SagaJson.WaitMax);
        foreach (var (index, step) in _steps.Index())
        {
            var name = $"the step \"{step.Record.Name}\"";
            var mistake = step.Record.Finally && (index == 0 || index < _steps.Count - 1)
                ? "must follow all other steps"
                : index < pivot && step.CallLimit > TimeLimit
                    ? $"has the call limit {step.CallLimit}; it must not exceed TimeLimit, which is {TimeLimit}"
                    : null;
            if (mistake is not null)
            {
                throw new ArgumentException($"In the saga \"{saga}\", {name} {mistake}.", nameof(saga));
            }

            if (step.Record.Wait is { } wait)
            {
                CheckTime(saga, $"The timeout of {name}", wait, second, waitLeft);
                waitLeft -= wait;
            }

            CheckTime(saga, $"The call limit of {name}", step.CallLimit ?? second, second, day);
            foreach (var delay in step.RetryDelays ?? [])
            {
                CheckTime(saga, $"A retry delay of {name}", delay, TimeSpan.FromMilliseconds(10), day);
            }
        }
    }

    private SagaBuilder<T> AddHttp(SagaStepRecord record, string url, string? undo)
    {
        var http = new HttpRequests(
            UriOf(record.Name, nameof(url), url),
            undo is null ? null : UriOf(record.Name, nameof(undo), undo),
            record.Result);
        return Add(record, http.Create).Change(nameof(Post), step => step with { Http = http });
    }

    private SagaBuilder<T> Returning<TResult>() => Change(nameof(Step), step => step with
    {
        Record = step.Record with { Result = true },
        Result = provider => StepResultType.Of<TResult>(step.Record.Name, provider),
    });

    private SagaBuilder<T> Change(string method, Func<StepDefinition, StepDefinition> change)
    {
        var changed = _steps is [.., { Record.Wait: null, FindItemLoss: null } last]
            ? change(last)
            : throw new ArgumentException($"{method} must follow a step that makes a call.", nameof(method));
        _steps[^1] = changed;
        return this;
    }

    private SagaBuilder<T> ChangeHttp(string method, Func<string, HttpRequests, HttpRequests> change) =>
        Change(method, step =>
        {
            var http = change(step.Record.Name, step.Http ?? throw new ArgumentException(
                $"{method} follows the step \"{step.Record.Name}\"; it must follow one with a URL.", nameof(method)));
            return step with { Http = http, Create = http.Create };
        });

    private static Func<IServiceProvider, Func<JsonElement, SagaCall, string>> WriterOf<TBody>(
        string step, Func<T, SagaCall, TBody> body)
    {
        ArgumentNullException.ThrowIfNull(body);
        return provider =>
        {
            var read = SampanSagaExtensions.TypeOf<T>(provider);
            var write = SampanSagaExtensions.TypeOf<TBody>(provider);
            SagaInput<TBody>.RequireNoFields($"The body of the step \"{step}\"", write);
            return (input, call) => JsonSerializer.Serialize(
                body(input.Deserialize(read) ?? throw new JsonException("The input is null."), call), write);
        };
    }

    private static void CheckTime(string saga, string setting, TimeSpan value, TimeSpan least, TimeSpan most)
    {
        if (value < least || value > most)
        {
            throw new ArgumentException(
                $"{setting} of the saga \"{saga}\" is {value}; it must be {least} to {most}.", nameof(saga));
        }
    }

    private static Uri UriOf(string name, string parameter, string value) =>
        Uri.TryCreate(value, UriKind.Absolute, out var uri) && uri.Scheme is "http" or "https"
            ? uri
            : throw new ArgumentException(
                $"The address of the step \"{name}\" is \"{value}\"; it must be like http://bank-a/withdraw.",
                parameter);

    /// <summary>Adds a step, or throws if its name is wrong.</summary>
    internal SagaBuilder<T> Add(SagaStepRecord step, Func<IServiceProvider, IStepCode> create, bool isCode = false)
    {
        CheckName(step);
        _groups.Add(new StepGroup<T>(_steps.Count));
        _steps.Add(new StepDefinition(step, create) { IsCode = isCode });
        return this;
    }

    private void CheckName(SagaStepRecord step)
    {
        if (!SagaKeys.IsName(step.Name))
        {
            throw new ArgumentException($"The name of a step is \"{step.Name}\"; {SagaKeys.NameRule}.", nameof(step));
        }

        if (_steps.Exists(other => string.Equals(other.Record.Name, step.Name, StringComparison.Ordinal)))
        {
            throw new ArgumentException($"Two steps have the name \"{step.Name}\". Each needs its own.", nameof(step));
        }
    }
}
