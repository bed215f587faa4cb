namespace Ordo.Transfer.Benchmarks;

/// <summary>How a transfer went.</summary>
/// <param name="TransferredBytes">How much arrived.</param>
/// <param name="ElapsedSeconds">How long it took.</param>
/// <param name="IsFileCompleteAndIntact">Whether all of the file arrived, as it is.</param>
internal readonly record struct TransferMeasurement(
    long TransferredBytes,
    double ElapsedSeconds,
    bool IsFileCompleteAndIntact
)
{
    /// <summary>Bytes a second.</summary>
    public double BytesPerSecond => TransferredBytes / ElapsedSeconds;
}
