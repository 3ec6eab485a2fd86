using System.Text.Json.Serialization;

namespace Sampan.Placement.State;

/// <summary>
/// A store in the state of the placement group. When it was last heard from is not part of it: the placement leader
/// measures this in its memory, and the schedulers use only that.
/// </summary>
internal sealed class KnownStore
{
    /// <summary>The latest report.</summary>
    public required ReportedStore Report { get; set; }

    /// <summary>Whether its replicas move to other stores, because an administrator will remove it.</summary>
    public bool IsDraining { get; set; }

    /// <summary>
    /// Whether it was removed from the cluster. It is kept, so that a late report does not add it again.
    /// </summary>
    public bool IsRemoved { get; set; }

    /// <summary>Whether it has not answered the placement leader for some seconds. For administrators.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsDown { get; set; }

    /// <summary>Whether it may get replicas.</summary>
    [JsonIgnore]
    public bool IsAvailable => !IsDraining && !IsRemoved;

    /// <summary>Its name, or its ID if it has none.</summary>
    [JsonIgnore]
    public string Name => Report.Name.Length > 0 ? Report.Name : new Model.StoreId(Report.Store).ToString();

    /// <summary>
    /// Whether it is a learner of the placement group, so that it gets no voters. This is not stored: only copies of
    /// the state have it, and no command may depend on it.
    /// </summary>
    [JsonIgnore]
    internal bool IsLearner { get; set; }

    /// <summary>Returns a copy. It shares the report, which never changes.</summary>
    internal KnownStore Copy() => (KnownStore)MemberwiseClone();
}
