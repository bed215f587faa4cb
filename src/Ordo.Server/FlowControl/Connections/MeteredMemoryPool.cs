using System.Buffers;
using Microsoft.AspNetCore.Connections.Features;

namespace Ordo.Server.FlowControl;

/// <summary>Reports the buffers that Kestrel rents and returns for the TLS and HTTP pipes of one connection.</summary>
/// <remarks>Kestrel's own pool would keep the buffers of a burst for minutes. These pools keep only a few.</remarks>
internal sealed class MeteredMemoryPool(Action<long> addMemory) : MemoryPool<byte>, IMemoryPoolFeature
{
    private const int BlockBytes = 4096;
    private const int MaxSmallBytes = 32 * 1024;

    private static readonly ArrayPool<byte> LargeArrays = ArrayPool<byte>.Create(
        2 * 1024 * 1024,
        maxArraysPerBucket: 2
    );

    public MemoryPool<byte> MemoryPool => this;

    /// <remarks>A pipe would take larger buffers from the shared pool itself, where they are not counted.</remarks>
    public override int MaxBufferSize => Array.MaxLength;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1)
    {
        var array = GetPool(minBufferSize).Rent(Math.Max(minBufferSize, BlockBytes));
        addMemory(array.Length);
        return new MeteredBuffer(array, addMemory);
    }

    protected override void Dispose(bool disposing)
    {
        // All connections share the arrays.
    }

    private static ArrayPool<byte> GetPool(int bytes) => bytes <= MaxSmallBytes ? ArrayPool<byte>.Shared : LargeArrays;

    private sealed class MeteredBuffer(byte[] array, Action<long> addMemory) : IMemoryOwner<byte>
    {
        private byte[]? _array = array;

        public Memory<byte> Memory => _array;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _array, null) is { } rented)
            {
                addMemory(-rented.Length);
                GetPool(rented.Length).Return(rented);
            }
        }
    }
}
