namespace Ordo.Protocol;

/// <summary>The limits of the API's requests.</summary>
/// <remarks>The state machine must not depend on gRPC, so it declares the limits of its commands itself.</remarks>
internal static class ProtocolLimits
{
    /// <summary>The size limit of a gRPC request.</summary>
    public const int MaxRequestBytes = 1024 * 1024;

    /// <summary>The maximum size of a message's headers, with <see cref="HeaderOverheadBytes"/> for each.</summary>
    public const int MaxHeadersBytes = 8 * 1024;

    /// <summary>The maximum size of the data, content types and headers of a batch.</summary>
    public const int MaxBatchBytes = 1_010_000;

    public const int HeaderOverheadBytes = 32;
    public const int MaxFormattedNumbersPerRequest = 1000;
    public const int MaxMessagesPerBatch = 1000;
    public const int MaxMessageBytes = 1_000_000;
    public const int MaxContentTypeLength = 200;
    public const int MaxLockHolders = 1000;
    public const int MaxLockValueBytes = 1024;
    public const int MaxNameLength = 200;
    public const int MaxSeriesLength = 40;
    public const int MaxSeriesPerSequence = 60_000;

    /// <summary>The most series of earlier batches in the preview of a resume. They must fit one request.</summary>
    public const int MaxEarlierSeries = 10_000;
    public const int MaxReferenceLength = 100;
    public const int MaxNumberLength = 200;
    public const int MaxIdempotencyKeyLength = 200;
    public const int MinTokenLength = 20;
    public const int MaxIdsPerRequest = 100_000;
    public const long MaxSequenceStep = 1_000_000_000;
    public static readonly DateOnly MinDocumentDate = new(2001, 1, 1);
    public static readonly DateOnly MaxDocumentDate = new(2099, 12, 31);
    public static readonly TimeSpan MinLeaseTtl = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan MaxLeaseTtl = TimeSpan.FromHours(1);
    public static readonly TimeSpan MaxHoldAtLeast = TimeSpan.FromDays(30);
    public static readonly TimeSpan MinKeyRetention = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan MaxKeyRetention = TimeSpan.FromDays(30);
    public static readonly TimeSpan MaxMessageWait = TimeSpan.FromMinutes(5);
}
