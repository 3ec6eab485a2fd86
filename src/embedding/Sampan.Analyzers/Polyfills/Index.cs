namespace System;

/// <summary>The compiler needs this type for list patterns, and .NET Standard lacks it.</summary>
internal readonly struct Index(int value, bool fromEnd)
{
    public int GetOffset(int length) => fromEnd ? length - value : value;
}
