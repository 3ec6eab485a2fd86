using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Sampan.Transactional;

/// <summary>
/// Turns the exception with which the inbox ends an endpoint into status 422 or 400. ASP.NET Core has three places that
/// can see the exception first, so this class serves all of them. Any thread.
/// </summary>
internal sealed class RefusalResponses : IStartupFilter, IExceptionHandler, IDeveloperPageExceptionFilter
{
    /// <summary>Adds the class before the application's own handlers, which usually accept every exception.</summary>
    public static void AddTo(IServiceCollection services)
    {
        if (services.Any(service => !service.IsKeyedService && service.ImplementationInstance is RefusalResponses))
        {
            return;
        }

        var responses = new RefusalResponses();
        services.Insert(0, ServiceDescriptor.Singleton<IExceptionHandler>(responses));
        services.Insert(0, ServiceDescriptor.Singleton<IDeveloperPageExceptionFilter>(responses));
        services.AddSingleton<IStartupFilter>(responses);
    }

    /// <inheritdoc/>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) =>
        application => next(application.Use(CallAsync));

    /// <inheritdoc/>
    public async ValueTask<bool> TryHandleAsync(
        HttpContext httpContext, Exception exception, CancellationToken cancellationToken)
    {
        if (AnswerTo(exception) is not { } answer)
        {
            return false;
        }

        await answer.ExecuteAsync(httpContext).ConfigureAwait(false);
        return true;
    }

    /// <inheritdoc/>
    public Task HandleExceptionAsync(ErrorContext errorContext, Func<ErrorContext, Task> next) =>
        AnswerTo(errorContext.Exception)?.ExecuteAsync(errorContext.HttpContext) ?? next(errorContext);

    private static async Task CallAsync(HttpContext http, RequestDelegate next)
    {
        try
        {
            await next(http).ConfigureAwait(false);
        }
        catch (Exception refusal) when (!http.Response.HasStarted && AnswerTo(refusal) is { } answer)
        {
            await answer.ExecuteAsync(http).ConfigureAwait(false);
        }
    }

    private static IResult? AnswerTo(Exception failure) =>
        failure is IRefusedRequest { Status: { } status } ? Results.Problem(failure.Message, statusCode: status) : null;
}
