namespace Sampan.Queue.Catalog.Commands;

/// <summary>A change of one setting of a topic.</summary>
/// <param name="Name">The name of the setting.</param>
/// <param name="Operation">How it changes.</param>
/// <param name="Value">The value; empty for <see cref="SettingOperation.Delete"/>.</param>
internal sealed record SettingChange(string Name, SettingOperation Operation, string Value);
