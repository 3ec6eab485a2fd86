namespace Sampan.Engine;

/// <summary>
/// The contents of an engine at one point in time. Immutable; any number of threads can read it, each with its own
/// cursors. Dispose it once when it is no longer in use, because until then the engine copies what it changes.
/// </summary>
internal interface IKvView : IKvReader, IDisposable
{
}
