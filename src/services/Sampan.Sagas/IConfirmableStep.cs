namespace Sampan;

/// <summary>
/// A step in code that reserves something (try, confirm and cancel). <c>RunAsync</c> makes the reservation, and
/// <c>UndoAsync</c> cancels it.
/// </summary>
/// <typeparam name="T">The input of the saga.</typeparam>
public interface IConfirmableStep<in T> : IUndoableStep<T>
{
    /// <summary>Confirms the reservation after all other steps have succeeded. It is retried until it works.</summary>
    Task<SagaAnswer> ConfirmAsync(T input, SagaCall call, CancellationToken stop);
}
