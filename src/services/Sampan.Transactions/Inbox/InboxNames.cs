using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Sampan.Transactional;
using Arrival = Sampan.Inbox.InboxOwner.Arrival;

namespace Sampan.Inbox;

/// <summary>The name of an application in its inboxes, and the names that its settings state. Any thread.</summary>
internal sealed class InboxNames
{
    /// <summary>The setting with the further names of this application.</summary>
    public const string Aliases = "SampanServices:InboxAliases";

    /// <summary>The setting with the other services that get the same keys.</summary>
    public const string SharedWith = "SampanServices:InboxSharedWith";

    private readonly IConfiguration? _settings;
    private readonly string? _service;
    private readonly string _environment;

    /// <summary>Reads the application's own name.</summary>
    public InboxNames(IServiceProvider services)
    {
        var scope = NameScopes.Of(services);
        _settings = services.GetService<IConfiguration>();
        _service = scope.Service ?? services.GetService<IHostEnvironment>()?.ApplicationName;
        _environment = $"{scope.Root},{scope.TopicPrefix}";
    }

    /// <summary>Returns who asks for a work; null if every record with its key counts as its own.</summary>
    public InboxCaller? CallerOf(UnitOfWork work)
    {
        if (work.Call is not { } call)
        {
            return null;
        }

        if (call.Kind == InboxCall.Kinds.Message)
        {
            return call.MessageType is { } type ? CallerOfMessage(call, type) : null;
        }

        if (string.IsNullOrEmpty(_service))
        {
            return null;
        }

        if (call.Origin == InboxCall.Origins.Local)
        {
            // Only code that passes the call itself continues after the commit, where it can send the key to another
            // service. A transactional class can only do so before, and then finds the record of that service.
            var step = new InboxOwner(Arrival.StepInCode, _service, Environment: "");
            return new(call, step, this) { IsImplied = work.Claim is null };
        }

        var environment = call.Origin == InboxCall.Origins.Remote ? string.Empty : _environment;
        return new(call, new(Arrival.Request, _service, environment), this);
    }

    /// <summary>Whether a setting has one of two names. It can be a list, and can separate names with ';'.</summary>
    public bool States(string setting, string name, string fullName)
    {
        const StringSplitOptions Trimmed = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        return (_settings?.GetSection(setting).AsEnumerable() ?? [])
            .SelectMany(one => one.Value?.Split(';', Trimmed) ?? [])
            .Intersect([name, fullName], StringComparer.Ordinal)
            .Any();
    }

    private InboxCaller CallerOfMessage(InboxCall call, string type)
    {
        var isOwnId = GeneratedIds.IsFor(call.Id, type);
        return new(call, new(Arrival.Message, type, call.HandledAs), this)
        {
            IsImplied = isOwnId,
            HasIdOfOtherType = !isOwnId && GeneratedIds.IsGenerated(call.Id),
        };
    }
}
