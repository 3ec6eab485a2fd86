namespace Sampan;

/// <summary>A part of a <see cref="KeyExport"/>. The first one has the highest revision of the store.</summary>
internal readonly record struct ExportPart(ulong Revision, IEnumerable<KeyValue> Keys);
