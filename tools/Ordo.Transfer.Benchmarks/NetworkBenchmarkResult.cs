namespace Ordo.Transfer.Benchmarks;

/// <summary>The results for one simulated network.</summary>
/// <param name="LossPercent">The percentage of datagrams lost.</param>
/// <param name="RoundTripMs">The round-trip time in milliseconds.</param>
/// <param name="FastModeMeasurement">The result of the transfer in fast mode.</param>
/// <param name="StopAndWaitMeasurement">The result of the transfer with the stop-and-wait protocol.</param>
/// <param name="TftpMeasurement">The result of tftp-hpa, or null if it did not run.</param>
internal sealed record NetworkBenchmarkResult(
    int LossPercent,
    int RoundTripMs,
    TransferMeasurement FastModeMeasurement,
    TransferMeasurement StopAndWaitMeasurement,
    TransferMeasurement? TftpMeasurement
);
