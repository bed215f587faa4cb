namespace Ordo.Transfer.Benchmarks;

/// <summary>The result of one transfer.</summary>
/// <param name="TransferredBytes">The number of bytes that arrived.</param>
/// <param name="ElapsedSeconds">The duration of the transfer.</param>
/// <param name="IsFileCompleteAndIntact">Whether the received file matches the original.</param>
internal readonly record struct TransferMeasurement(
    long TransferredBytes,
    double ElapsedSeconds,
    bool IsFileCompleteAndIntact
)
{
    public double BytesPerSecond => TransferredBytes / ElapsedSeconds;
}
