namespace Sampan;

/// <summary>The name of the service that this application is an instance of.</summary>
internal sealed record ServiceName(string Value);
