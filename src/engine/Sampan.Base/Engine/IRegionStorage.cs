using Sampan.Base;

namespace Sampan.Engine;

/// <summary>
/// The keys and values of all regions of a store, in the order of unsigned bytes. It can hold more than the memory. Any
/// thread may call it. A failed disk throws an <see cref="IOException"/>; then a batch has had no effect.
/// </summary>
/// <remarks>
/// After a crash, the storage contains the effects of all batches up to one of them, which is the last one before the
/// last <see cref="Flush"/> or a later one. So the caller writes into each batch how far it is in its log.
/// </remarks>
internal interface IRegionStorage
{
    /// <summary>Finds the value of a key.</summary>
    bool TryRead(ReadOnlySpan<byte> key, out ReadOnlyMemory<byte> value);

    /// <summary>
    /// Applies the changes in their order. Other threads see all of them or none, and so does the next start after a
    /// crash. The caller can use the batch again afterwards.
    /// </summary>
    void Write(StorageBatch batch);

    /// <summary>Returns the current contents, which later batches do not change.</summary>
    IStorageView Freeze();

    /// <summary>
    /// Returns the approximate size of a range, which must have an end. On disk, keys and values can be compressed, and
    /// deleted ones count until their space is free.
    /// </summary>
    long EstimateBytes(in KeyRange range);

    /// <summary>Makes all batches durable that were written before this call.</summary>
    void Flush();
}
