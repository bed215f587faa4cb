namespace Ordo.Client;

/// <summary>Creates random numbers that also differ between copies of this process, such as VM snapshots.</summary>
internal static class UniqueNumber
{
    /// <summary>Returns a random number below 2^63.</summary>
    /// <remarks>
    /// <see cref="Guid.NewGuid"/> asks the operating system in every call. On Linux, both <see cref="Random"/> and
    /// <c>RandomNumberGenerator</c> keep their state in the process, so its copies would get the same numbers.
    /// </remarks>
    public static ulong Create()
    {
        Span<byte> bytes = stackalloc byte[16];
        Guid.NewGuid().TryWriteBytes(bytes);

        // Each half of a GUID has a few fixed bits, but at different positions.
        return (BitConverter.ToUInt64(bytes) ^ BitConverter.ToUInt64(bytes[8..])) >> 1;
    }
}
