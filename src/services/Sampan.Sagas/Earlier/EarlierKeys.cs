using Sampan.Records;

namespace Sampan.Earlier;

/// <summary>The etcd keys in which version 0.4 stores the sagas with one name.</summary>
internal sealed class EarlierKeys(SagaKeys keys)
{
    /// <summary>The value of <see cref="Moved"/> when all sagas are in the key-value store.</summary>
    public const string Done = "done";

    /// <summary>Its value while they are being copied.</summary>
    public const string Copying = "copying";

    private readonly string _prefix = $"{SagaKeys.SagasOf(keys.Root)}{keys.Name}/";

    /// <summary>
    /// Exists from the beginning of the migration on. The members then refuse instances of version 0.4.
    /// </summary>
    public string Moved => $"{_prefix}moved";

    /// <summary>The beginning of the unfinished sagas.</summary>
    public string Open => $"{_prefix}open/";

    /// <summary>The beginning of the results.</summary>
    public string Ended => $"{_prefix}ended/";

    /// <summary>The beginning of the running instances.</summary>
    public string Instances => $"{_prefix}instances/";

    /// <summary>The beginning of what operators request.</summary>
    public string Requests => $"{_prefix}requests/";

    /// <summary>The beginning of the signals that their sagas have not used yet, followed by <c>ID/STEP</c>.</summary>
    public string Signals => $"{_prefix}signals/";

    /// <summary>The beginning of the decisions about DTM's messages.</summary>
    public string Decisions => $"{_prefix}decisions/";
}
