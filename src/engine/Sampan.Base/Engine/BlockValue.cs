namespace Sampan.Engine;

/// <summary>The place of a value in <see cref="ValueBlocks"/>. An empty value has no place.</summary>
internal readonly record struct BlockValue(int Block, int Start, int Length);
