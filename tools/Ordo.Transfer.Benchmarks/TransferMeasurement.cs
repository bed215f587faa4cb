namespace Ordo.Transfer.Benchmarks;

/// <summary>How a transfer went.</summary>
/// <param name="Bytes">How much arrived.</param>
/// <param name="Seconds">How long it took.</param>
/// <param name="IsComplete">Whether all of the file arrived, as it is.</param>
internal readonly record struct TransferMeasurement(long Bytes, double Seconds, bool IsComplete)
{
    /// <summary>Bytes a second.</summary>
    public double BytesPerSecond => Bytes / Seconds;
}
