using System.Text;

namespace Sampan.Linearizability.Reports;

/// <summary>
/// Draws a checked history as one self-contained HTML page: a row for each process, and a bar for each operation from
/// its invocation to its return, with its number in the longest order that was found. If the history is not
/// linearizable, the page also shows the operation that could not be placed and the states in which it was tried. A
/// tooltip on each bar shows the details.
/// </summary>
internal static class HtmlTimeline
{
    /// <summary>
    /// Appends the page. It shows the partition that is not linearizable or, if there is none, the first partitions
    /// that fit.
    /// </summary>
    /// <param name="html">The output.</param>
    /// <param name="model">The model of the check. It describes operations and states.</param>
    /// <param name="history">The checked history.</param>
    /// <param name="result">The result of the check.</param>
    /// <param name="options">The limits; null for the defaults.</param>
    /// <exception cref="ArgumentOutOfRangeException">A limit is not positive.</exception>
    public static void Write<TState, TInput, TOutput>(
        StringBuilder html,
        IModel<TState, TInput, TOutput> model,
        History<TInput, TOutput> history,
        CheckResult result,
        TimelineOptions? options = null)
        where TInput : notnull
    {
        ArgumentNullException.ThrowIfNull(html);
        ArgumentNullException.ThrowIfNull(model);
        ArgumentNullException.ThrowIfNull(history);
        ArgumentNullException.ThrowIfNull(result);
        options ??= new TimelineOptions();
        options.Validate();
        new TimelineWriter<TState, TInput, TOutput>(html, model, history, options).WritePage(result);
    }
}
