using System.CommandLine;
using Sampan.Io;
using Sampan.Kubernetes.Pods.Api;
using Sampan.Kubernetes.Pods.Delivery;

namespace Sampan.Cli.Kubernetes;

/// <summary>The options that <c>sampan pods</c> and <c>sampan pods follow</c> share.</summary>
internal sealed class PodsArguments
{
    private readonly Option<string?> _kubeconfig = new("--kubeconfig")
    {
        Description = "The kubeconfig. The default is that of kubectl, or in a pod, its service account.",
        HelpName = "file",
    };

    private readonly Option<string?> _context = new("--context")
    {
        Description = "The context in the kubeconfig, instead of the current one.",
        HelpName = "name",
    };

    private readonly Option<string?> _server = new("--server")
    {
        Description = "The API server or `kubectl proxy`, instead of a kubeconfig.",
        HelpName = "url",
    };

    private readonly Option<string?> _token = new("--token-file")
    {
        Description = "The file with a bearer token for the API server.",
        HelpName = "file",
    };

    private readonly Option<string?> _authority = new("--server-cacert")
    {
        Description = "The certificate authority (CA) of the API server.",
        HelpName = "file",
    };

    private readonly Option<TimeSpan?> _within = new("--within")
    {
        Description = $"The deadline of pods without the annotation {Deadlines.Annotation}; 90s by default.",
        HelpName = "time",
        CustomParser = parsed =>
        {
            var time = Deadlines.TryParse(parsed.Tokens[^1].Value);
            if (time is null)
            {
                parsed.AddError($"--within is '{parsed.Tokens[^1].Value}'; {Deadlines.Rule}.");
            }

            return time;
        },
    };

    /// <summary>Adds the options to a command and its subcommands.</summary>
    public void AddTo(Command command)
    {
        foreach (var option in new Option[] { _kubeconfig, _context, _server, _token, _authority, _within })
        {
            option.Recursive = true;
            command.Add(option);
        }
    }

    /// <summary>Returns the deadline of pods without their own.</summary>
    public TimeSpan WithinOf(ParseResult parsed) => parsed.GetValue(_within) ?? Deadlines.Default;

    /// <summary>Runs a command, which returns the exit code. Reports why the API server cannot be used.</summary>
    public async Task<int> RunAsync(ParseResult parsed, Func<ApiClient, Task<int>> run)
    {
        try
        {
            var access = ApiAccess.Find(
                parsed.GetValue(_server),
                parsed.GetValue(_token),
                parsed.GetValue(_authority),
                Environment.GetEnvironmentVariable,
                (parsed.GetValue(_kubeconfig), parsed.GetValue(_context)));
            using var api = new ApiClient(access, new BootTimeProvider());
            return await run(api);
        }
        catch (ApiException exception)
        {
            return await Running.FailAsync(parsed.InvocationConfiguration, exception.Message);
        }
    }
}
