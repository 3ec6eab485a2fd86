namespace Sampan.Messages.Tests.Fixture;

internal static class Calls
{
    /// <summary>Runs the same code for each kind of call.</summary>
    public static Task<SagaAnswer> ServeAsync<TDatabase, TService>(
        this Transactions<TDatabase> transactions, SagaCall call, Func<TService, Task<SagaAnswer>> code)
        where TDatabase : class
        where TService : notnull => call switch
        {
            { IsUndo: true } => transactions.UndoAsync(call, code),
            { IsConfirm: true } => transactions.ConfirmAsync(call, code),
            _ => transactions.RunAsync(call, code),
        };
}
