using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;

namespace Sampan;

/// <summary>An interceptor that keeps changes of a context outside of its change tracker.</summary>
internal interface IUnsavedChanges : IInterceptor
{
    /// <summary>Returns these interceptors of a context.</summary>
    static IEnumerable<IUnsavedChanges> Of(DbContext context) =>
        context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>()?.Interceptors
            ?.OfType<IUnsavedChanges>() ?? [];

    /// <summary>Whether the context has changes that are not saved.</summary>
    bool Exist(DbContext context);

    /// <summary>Forgets the changes of a context.</summary>
    void Discard(DbContext context);
}
