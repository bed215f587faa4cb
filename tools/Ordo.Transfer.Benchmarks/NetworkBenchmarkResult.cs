namespace Ordo.Transfer.Benchmarks;

/// <summary>What was measured through one network.</summary>
/// <param name="LossPercent">How many of 100 datagrams it loses.</param>
/// <param name="RoundTripMs">Its round trip, in milliseconds.</param>
/// <param name="FastModeMeasurement">The fast mode.</param>
/// <param name="StopAndWaitMeasurement">The classic protocol.</param>
/// <param name="TftpMeasurement">The TFTP of the distribution; null when it did not run.</param>
internal sealed record NetworkBenchmarkResult(
    int LossPercent,
    int RoundTripMs,
    TransferMeasurement FastModeMeasurement,
    TransferMeasurement StopAndWaitMeasurement,
    TransferMeasurement? TftpMeasurement
);
