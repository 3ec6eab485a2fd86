namespace Sampan.Registry;

/// <summary>Another administrator has changed a weight or a disabling since this one saw it.</summary>
internal sealed class OverrideChangedException() : Exception("Nothing was changed, because another change came first.");
