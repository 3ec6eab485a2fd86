using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Sampan.Records;
using Sampan.Steps;

namespace Sampan;

// The methods with which the stored steps of a saga differ from the steps of its definition.
public sealed partial class SagaBuilder<T>
{
    private const int StoredStepsMax = 200;

    /// <summary>
    /// Runs the preceding step, or the preceding <see cref="ForEach"/>, only for inputs that meet a condition. The
    /// condition decides once, when the saga starts.
    /// </summary>
    public SagaBuilder<T> When(Func<T, bool> condition)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var last = _groups.Count > 0
            ? _groups[^1]
            : throw new ArgumentException("When must follow the step that it applies to.", nameof(condition));
        _groups[^1] = last with { Condition = input => last.Condition?.Invoke(input) != false && condition(input) };
        return this;
    }

    /// <summary>
    /// Adds steps that run for each item of a list, one item after the other. They get the item as their input. The
    /// step <c>stock</c> of the first item has the name <c>stock.0</c>.
    /// </summary>
    /// <param name="items">Returns the items. It is called once, when the saga starts.</param>
    /// <param name="configure">Adds the steps of one item. They cannot wait, run at the end or have lists.</param>
    public SagaBuilder<T> ForEach<TItem>(Func<T, IEnumerable<TItem>> items, Action<SagaBuilder<TItem>> configure)
    {
        ArgumentNullException.ThrowIfNull(items);
        ArgumentNullException.ThrowIfNull(configure);
        var inner = new SagaBuilder<TItem>();
        configure(inner);
        if (inner.FindMistakeAsItem() is { } mistake)
        {
            throw new ArgumentException($"A ForEach {mistake}.", nameof(configure));
        }

        var (first, isRead) = (inner._steps[0].Record.Name, SagaDefinition.ReadsInput(inner._steps));
        _groups.Add(new StepGroup<T>(_steps.Count) { Items = SelectForItems });
        foreach (var step in inner._steps)
        {
            CheckName(step.Record);
            _steps.Add(step with { FindItemLoss = provider => InputOf(provider).FindLoss });
        }

        return this;

        SagaInput<TItem> InputOf(IServiceProvider provider) =>
            new(first, SampanSagaExtensions.TypeOf<TItem>(provider), isRead);

        Func<T, IEnumerable<SagaStepRecord>> SelectForItems(IServiceProvider provider)
        {
            var (json, select) = (InputOf(provider), StepGroup<TItem>.Combine(inner._groups, inner._steps, provider));
            return input => items(input).SelectMany((item, index) => select(item).Select(step => step with
            {
                Name = step.Name.Insert(
                    step.DefinedName.Length, string.Create(CultureInfo.InvariantCulture, $".{index}")),
                Item = json.Write(item),
            }));
        }
    }

    /// <summary>
    /// A step that reserves something (try, confirm and cancel). If the saga is undone, it posts to
    /// <paramref name="cancel"/>. After all other steps have succeeded, it posts to <paramref name="confirm"/> until
    /// that succeeds.
    /// </summary>
    public SagaBuilder<T> Reserve(
        string name, [StringSyntax(StringSyntaxAttribute.Uri)] string url, string confirm, string cancel)
    {
        ArgumentNullException.ThrowIfNull(cancel);
        var address = UriOf(name, nameof(confirm), confirm);
        return Post(name, url, cancel).ChangeHttp(nameof(Reserve), (_, http) => http with { Confirm = address })
            .Change(nameof(Reserve), step => step with { HasConfirm = true });
    }

    /// <summary>Returns the function that returns the steps of a new saga, in the order of their calls.</summary>
    internal Func<T, IReadOnlyList<SagaStepRecord>> CreateSelection(IServiceProvider provider)
    {
        var select = StepGroup<T>.Combine(_groups, _steps, provider);
        return input =>
        {
            SagaStepRecord[] steps =
            [
                .. select(input).Take(StoredStepsMax + 1).OrderBy(step => step.Finally ? 2 : step.Confirm ? 1 : 0)
                    .DefaultIfEmpty(SagaStepRecord.Empty),
            ];
            return steps.Length <= StoredStepsMax ? steps : throw new ArgumentException(
                $"The input has too many items; a saga can have {StoredStepsMax} steps, including confirmations.",
                nameof(input));
        };
    }

    /// <summary>
    /// Returns the steps that a stored saga lacks, although a new saga with its input would have them. Only the
    /// conditions of waits are evaluated again for this.
    /// </summary>
    [SuppressMessage("Design", "CA1031", Justification = "A condition of the application can throw.")]
    internal string[] FindAddedSteps(SagaRecord record, JsonTypeInfo<T> json)
    {
        var stored = record.Steps.Select(step => step.DefinedName).ToHashSet(StringComparer.Ordinal);
        return
        [
            .. from one in _groups
               let step = _steps[one.First].Record
               where one.Items is null && !stored.Contains(step.Name)
                   && (one.Condition is null || (step.Wait is not null && MayHold(one.Condition)))
               select step.Name,
        ];

        bool MayHold(Func<T, bool> condition)
        {
            try
            {
                return record.Input.Deserialize(json) is not { } input || condition(input);
            }
            catch (Exception)
            {
                return true;
            }
        }
    }

    private string? FindMistakeAsItem()
    {
        var usual = new SagaBuilder<T>();
        return _steps.Count == 0 ? "has no steps"
            : _steps.Find(step => step.Record.Wait is not null || step.Record.Finally || step.FindItemLoss is not null)
                is { } step ? $"has the step \"{step.Record.Name}\"; it cannot contain a wait, Finally or ForEach"
            : (TimeLimit, CallLimit, KeepResults) != (usual.TimeLimit, usual.CallLimit, usual.KeepResults)
                ? "sets a time; set it for the whole saga, or use WithCallLimit"
            : null;
    }
}
