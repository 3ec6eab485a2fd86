using System.Security.Cryptography;
using System.Text;
using Sampan.Base;

namespace Sampan.Inbox;

/// <summary>Tells apart the calls and the messages that have the same key in one inbox.</summary>
/// <remarks>
/// The first call keeps the plain key, and a second record names its owner. Only a call whose owner is known to differ
/// gets a key with its <see cref="Suffix"/>. So an instance that knows no owners, such as one of version 0.4, finds a
/// record for every call that has taken effect. An empty part is unknown, and equals any other.
/// </remarks>
/// <param name="Type">The class of a message.</param>
/// <param name="Environment">The environment of the application.</param>
/// <param name="Service">The service that serves a call. A message has its consumer group in its key instead.</param>
/// <param name="Code">
/// The schema and the class that serve a call in a SQL database. The same code has the same effect there, so it stays
/// the owner when its service is renamed.
/// </param>
internal sealed record InboxOwner(string Type, string Environment, string Service, string Code)
{
    // A saga can continue in any service that declares it. No service has this name.
    private const string Sagas = "@sagas";
    private const string Format = "1";

    /// <summary>The last part of the key if another owner has the plain key.</summary>
    public string Suffix
    {
        get
        {
            var hash = SHA256.HashData(Encoding.UTF8.GetBytes((this with { Code = string.Empty }).Write()));
            return $"@{Convert.ToHexStringLower(hash.AsSpan(0, 16))}";
        }
    }

    /// <summary>Returns the owner of a call; null if nothing is known about it.</summary>
    /// <param name="call">The call.</param>
    /// <param name="scope">The scope of the application; null if it has no cluster.</param>
    /// <param name="code">See <see cref="Code"/>.</param>
    public static InboxOwner? Of(SagaCall call, NameScope? scope, string code)
    {
        if (call.IsMessage)
        {
            var isUnknown = scope is null && call.MessageType is null;
            return isUnknown ? null : new(call.MessageType ?? "", scope?.Environment ?? "", Service: "", Code: "");
        }

        if (scope is null)
        {
            return null;
        }

        // Sampan has chosen the UUID of such a call, so it is the same saga in whichever environment it runs.
        if (call.IsStepInCode)
        {
            return new(Type: "", Environment: "", Sagas, code);
        }

        return new(Type: "", scope.Environment, scope.Service ?? "", code);
    }

    /// <summary>Reads a record; null if there is none, or if it is not one of this format.</summary>
    public static InboxOwner? Parse(string? text) =>
        text?.Split(' ').Select(Uri.UnescapeDataString).ToArray() is [Format, var type, var place, var name, var code]
            ? new(type, place, name, code)
            : null;

    /// <summary>Whether the record of the first owner says nothing about the call of this one.</summary>
    public bool IsOtherThan(InboxOwner first)
    {
        if (Differ(Type, first.Type) || Differ(Environment, first.Environment))
        {
            return true;
        }

        var isSameCode = Code.Length > 0 && string.Equals(Code, first.Code, StringComparison.Ordinal);
        return Differ(Service, first.Service) && !isSameCode;
    }

    /// <summary>
    /// The error for an undo that has no record of its own, while the step of this owner is done. That step can be one
    /// of another service, or one of the same service under its previous name.
    /// </summary>
    public string DescribeUnclearUndo(SagaCall call) =>
        $"The inbox has the step {PlainText.Name(call.Step)} of {PlainText.Name(call.Saga)} as done by the service "
        + $"\"{PlainText.Name(Service)}\" of the environment "
        + $"\"{PlainText.Name(Uri.UnescapeDataString(Environment))}\", so it is unknown whether this service must "
        + "undo it.";

    /// <summary>Returns the text of the record.</summary>
    public string Write() =>
        string.Join(' ', ((string[])[Format, Type, Environment, Service, Code]).Select(Uri.EscapeDataString));

    private static bool Differ(string one, string other) =>
        one.Length > 0 && other.Length > 0 && !string.Equals(one, other, StringComparison.Ordinal);
}
