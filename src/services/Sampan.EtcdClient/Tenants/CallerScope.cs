namespace Sampan.Tenants;

/// <summary>
/// A scoped service that leads from the scope of a transaction to the scope that has begun it. Middleware can store the
/// tenant in a scoped service, which would be empty in the new scope.
/// </summary>
internal sealed class CallerScope
{
    /// <summary>The services of the caller; null if this scope does not belong to such a transaction.</summary>
    public IServiceProvider? Services { get; set; }

    /// <summary>Returns the services from which the application's function reads the tenant of a scope.</summary>
    public static IServiceProvider Of(IServiceProvider scope) =>
        (scope.GetService(typeof(CallerScope)) as CallerScope)?.Services ?? scope;
}
