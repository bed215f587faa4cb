namespace Ordo.StateMachine;

/// <summary>The fingerprint of a request for IDs, which is stored with its idempotency key.</summary>
/// <remarks>
/// The fingerprint packs the request's arguments into one number, which takes less space than a hash of them.
/// </remarks>
internal static class RequestFingerprint
{
    public static ulong Of(int count, bool createIfMissing) => ((ulong)count << 1) | (createIfMissing ? 1UL : 0UL);

    public static int GetIdCount(ulong fingerprint) => (int)(fingerprint >> 1);
}
