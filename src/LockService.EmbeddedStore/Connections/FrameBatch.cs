using System.Buffers;

namespace LockService.EmbeddedStore.Connections;

/// <summary>Complete length-prefixed frames in a buffer rented from <see cref="ArrayPool{T}.Shared"/>.</summary>
internal readonly record struct FrameBatch(byte[] Buffer, int Length);
