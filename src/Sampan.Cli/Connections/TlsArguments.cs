using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net.Security;
using Sampan.Connections;
using Sampan.Io;
using Sampan.Server;

namespace Sampan.Cli.Connections;

/// <summary>The options for TLS of commands that connect to servers. They have the names of etcdctl's.</summary>
internal sealed class TlsArguments
{
    private readonly Option<string?> _authority = File(
        "--cacert", "CA certificates that verify the server, in PEM format. [default: the system's CAs]");
    private readonly Option<string?> _certificate = File("--cert", "The client certificate, in PEM format.");
    private readonly Option<string?> _key = File("--key", "The private key of --cert, in PEM format.");
    private readonly Option<bool> _isUnchecked = new("--insecure-skip-tls-verify")
    {
        Description = "Does not verify the certificate of the server.",
        Recursive = true,
    };

    /// <summary>Adds the options to a command and its subcommands, and checks them before the command runs.</summary>
    public void AddTo(Command command)
    {
        command.Add(_authority);
        command.Add(_certificate);
        command.Add(_key);
        command.Add(_isUnchecked);
        command.Validators.Add(Check);
        foreach (var one in command.Subcommands.SelectMany(child => child.Subcommands.Prepend(child)))
        {
            one.Validators.Add(Check);
        }
    }

    /// <summary>Whether one of them is given. Then endpoints without a scheme use TLS.</summary>
    public bool AreGiven(SymbolResult parsed) => new Option[] { _authority, _certificate, _key, _isUnchecked }
        .Any(option => parsed.GetResult(option) is { Implicit: false });

    /// <summary>Reads the files, which have been checked before. They are read again after a change.</summary>
    public SslClientAuthenticationOptions Open(ParseResult parsed) => new RenewedTls(
        () => Open(parsed.GetValue, parsed.GetValue(_isUnchecked)),
        parsed.GetValue(_authority),
        parsed.GetValue(_certificate),
        parsed.GetValue(_key));

    private static Option<string?> File(string name, string description) => new(name)
    {
        Description = description,
        HelpName = "path",
        Recursive = true,
    };

    private SslClientAuthenticationOptions Open(Func<Option<string?>, string?> valueOf, bool isUnchecked) =>
        new TlsClient
        {
            AuthorityPath = valueOf(_authority),
            CertificatePath = valueOf(_certificate),
            KeyPath = valueOf(_key),
            IsUnchecked = isUnchecked,
        }.Open(new BootTimeProvider());

    private void Check(CommandResult parsed)
    {
        var (hasCertificate, hasKey) = (parsed.GetValue(_certificate) is not null, parsed.GetValue(_key) is not null);
        if (hasCertificate != hasKey)
        {
            parsed.AddError(hasKey && parsed.Command.Options.Any(option => option.Name is "--private-key")
                ? "--key is the TLS key that belongs to --cert; give the key of a reader with --private-key."
                : "--cert and --key must be given together.");
            return;
        }

        try
        {
            Open(parsed.GetValue, parsed.GetValue(_isUnchecked));
        }
        catch (InvalidDataException exception)
        {
            parsed.AddError($"TLS is not possible: {exception.Message}.");
        }
    }
}
