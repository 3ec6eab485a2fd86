namespace Sampan.Transactional;

/// <summary>The code that an application has passed to <see cref="Transactions{TDatabase}"/>.</summary>
/// <param name="Service">The type of its first parameter, which can state an isolation level.</param>
/// <param name="Given">The application's delegate.</param>
/// <param name="RunAsync">Calls that delegate with the services of an attempt.</param>
internal sealed record PassedCode(Type Service, Delegate Given, Func<AttemptScope, Task<WorkResult>> RunAsync)
{
    /// <inheritdoc cref="UnitOfWork.Name"/>
    public string Name => $"{Given.Method.DeclaringType}.{Given.Method.Name}";
}
