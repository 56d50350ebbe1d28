using System.Globalization;
using System.Runtime;
using LockService.EmbeddedStore;

namespace LockService.Api.Hosting;

/// <summary>Finds a heap that is too small for the embedded store, so that the service can refuse to start.</summary>
/// <remarks>
/// The native executable allocates up to 32 MiB between two collections (see the project file). In a small heap, that leaves too little
/// for a full store of the default size: the process runs out of memory while the store is drained, which is the only way to free memory.
/// Only that case is rejected. A smaller allocation budget, or a store of less than a third of the heap, can still run out of memory, but
/// the smallest safe heap for those settings is not known.
/// </remarks>
internal static class MinimumHeap
{
    /// <summary>
    /// The smallest heap in which a store of the default size can be drained when it is full of small messages and idempotency records.
    /// Dequeue responses of several megabytes need more, but a higher minimum would also stop installations that have only small messages.
    /// </summary>
    private const int HeapMebibytes = 96;

    /// <summary>The runtime limits the heap to 75 % of a container's memory.</summary>
    private const int ContainerMebibytes = 128;

    /// <summary>The value of <c>GCgen0size</c> in the project file.</summary>
    private const long NativeAllocationBudget = 32 << 20;

    /// <summary>The bytes that this process is set to allocate between two collections; 0 for the runtime's default.</summary>
    private static long AllocationBudget
    {
        get
        {
            string? setting = Environment.GetEnvironmentVariable("DOTNET_GCgen0size");
            if (long.TryParse(setting, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long bytes))
            {
                return bytes;
            }

            // Dynamic code is switched off in every build, so RuntimeFeature cannot tell them apart. Only a native one has compiled no method.
            bool isNative = JitInfo.GetCompiledMethodCount() == 0;
            return isNative ? NativeAllocationBudget : 0;
        }
    }

    /// <returns>The error and its cure; null if this process may run the store.</returns>
    internal static string? FindError(EmbeddedStoreOptions store) =>
        FindError(store, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes, AllocationBudget);

    /// <inheritdoc cref="FindError(EmbeddedStoreOptions)"/>
    internal static string? FindError(EmbeddedStoreOptions store, long heapBytes, long allocationBudget)
    {
        long heap = heapBytes >> 20;
        bool isSmallerThanDefault = store.MaxBytes >> 20 < heap / 3;
        if (heap >= HeapMebibytes || allocationBudget < NativeAllocationBudget || store.Directory is null || isSmallerThanDefault)
        {
            return null;
        }

        return $"The process's heap limit is {heap} MiB, but the embedded store needs at least {HeapMebibytes} MiB, or the process runs "
            + $"out of memory once the store is full. Raise the container's memory limit to at least {ContainerMebibytes} MiB. "
            + $"If you set DOTNET_GCHeapHardLimit, raise it to at least {HeapMebibytes << 20:X}, which is hexadecimal.";
    }
}
