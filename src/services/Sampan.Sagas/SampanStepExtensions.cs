using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Sampan.Inbox;
using Sampan.Steps;
using Sampan.Transactional;

namespace Sampan;

/// <summary>Adds transactional steps to a service that sagas call.</summary>
public static class SampanStepExtensions
{
    /// <summary>
    /// Maps a URL for a step, its undo and its confirmation. The class needs a
    /// <see cref="TransactionalAttribute{TDatabase}"/>. The inbox runs each call once, skips the undo of a step that
    /// has not run, and refuses a step that arrives after its undo.
    /// </summary>
    /// <remarks>
    /// The application starts only if the endpoint has <c>RequireAuthorization</c> or <c>AllowAnonymous</c>. Its route
    /// group, an attribute of the class or a fallback policy can decide this too.
    /// </remarks>
    /// <typeparam name="T">
    /// The type that the JSON body is read as. A body that lacks a member gets status 400.
    /// </typeparam>
    /// <typeparam name="TStep">The class. Its parameters come from dependency injection.</typeparam>
    public static IEndpointConventionBuilder MapStep<
        T, [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] TStep>(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string pattern)
        where TStep : ISagaStep<T>
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var step = endpoints.MapPost(pattern, new StepEndpoint<T, TStep>(endpoints.ServiceProvider).AnswerAsync);
        step.WithMetadata(AccessDecision.AttributesOf(typeof(TStep)));
        return AccessDecision.Require(step, nameof(MapStep), $"run the step {typeof(TStep).Name}");
    }
}
