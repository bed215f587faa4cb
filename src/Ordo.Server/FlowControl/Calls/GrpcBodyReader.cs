using System.Buffers;
using System.IO.Compression;
using System.IO.Pipelines;
using Google.Protobuf.Reflection;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Ordo.Server.Features;
using Ordo.Server.Grpc;
using Ordo.Server.Operations;

namespace Ordo.Server.FlowControl;

/// <summary>Reserves memory for each message of a gRPC call before the gRPC library buffers and parses it.</summary>
/// <param name="isStream">
/// Whether the client sends many messages. Each of them is charged only until the next read. A single request is
/// charged until the call ends.
/// </param>
internal sealed class GrpcBodyReader(HttpContext context, bool isStream, TimeProvider clock)
    : PipeReader,
        IRequestBodyPipeFeature
{
    private const int MaxAnonymousMessageBytes = 4096;

    private readonly MessageDescriptor? _type = context.GetEndpoint()!.Metadata.GetMetadata<Operation>()?.Rpc.InputType;
    private readonly PipeReader _inner = context.Request.BodyReader;
    private readonly CallMemory _memory = context.Features.GetRequiredFeature<CallMemory>();
    private bool _hasReservedMessage;

    public PipeReader Reader => this;

    /// <summary>Only operations need large messages. The other methods are open to anonymous callers.</summary>
    private int MaxMessageBytes => _type is null ? MaxAnonymousMessageBytes : RequestStream.MaxRequestFrameBytes;

    public static void Use(IApplicationBuilder app, TimeProvider clock) =>
        app.Use(
            (context, next) =>
            {
                if (context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is { } rpc)
                {
                    var reader = new GrpcBodyReader(context, rpc.Method.Type == MethodType.DuplexStreaming, clock);
                    context.Features.Set<IRequestBodyPipeFeature>(reader);
                }

                return next(context);
            }
        );

    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        if (isStream && _hasReservedMessage)
        {
            ReleaseMessage();
        }

        while (true)
        {
            var result = await ReadInFlowAsync(cancellationToken);
            if (_hasReservedMessage || result.IsCanceled || ReserveForMessage(result.Buffer) is not { } rejection)
            {
                return result;
            }

            if (!isStream || rejection != FlowController.BusyError)
            {
                _inner.AdvanceTo(result.Buffer.End);
                throw rejection.ToRpcException();
            }

            // A stream must not end as "unavailable" here. Its client would conclude that the earlier requests without
            // a reply had no effect. The stream waits instead, and its connection accounts for the buffered bytes.
            ReleaseMessage();
            _inner.AdvanceTo(result.Buffer.Start);
            await Task.Delay(FairPool.RetryInterval, clock, context.RequestAborted);
        }
    }

    /// <summary>Always returns false, because a read may have to wait for the flow's turn.</summary>
    public override bool TryRead(out ReadResult result)
    {
        result = default;
        return false;
    }

    public override void AdvanceTo(SequencePosition consumed) => _inner.AdvanceTo(consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        _inner.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => _inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _inner.Complete(exception);

    private async ValueTask<ReadResult> ReadInFlowAsync(CancellationToken cancellation)
    {
        ReadResult result;
        try
        {
            result = await _inner.ReadAsync(cancellation);
        }
        catch (Exception failure)
            when (failure is (IOException and not BadHttpRequestException) or ConnectionAbortedException)
        {
            // Kestrel can fail the read before it cancels the call. The gRPC library would then log a server error.
            throw new RpcException(new Status(StatusCode.Cancelled, failure.Message));
        }

        // The buffer is also long if a stream has a backlog of small messages, so a busy stream cannot keep its turn.
        var isCompressed = result.Buffer.FirstSpan is [not 0, ..];
        if (isCompressed || result.Buffer.Length > CallMemory.MaxSmallRequestBytes)
        {
            await _memory.Flow.WaitForTurn();
        }

        _memory.Flow.Join();
        return result;
    }

    private void ReleaseMessage()
    {
        _hasReservedMessage = false;
        _memory.TryHoldRequest(0);
    }

    /// <summary>Reserves memory for the first message, which starts with a compression flag and a length.</summary>
    private OperationError? ReserveForMessage(in ReadOnlySequence<byte> buffer)
    {
        var reader = new SequenceReader<byte>(buffer);
        if (!reader.TryRead(out var compression) || !reader.TryReadBigEndian(out int length))
        {
            return null;
        }

        if ((uint)length > MaxMessageBytes)
        {
            return CreateTooLargeError();
        }

        if (reader.Remaining < length)
        {
            return Reserve((long)CallMemory.CopiesPerMessage * length);
        }

        _hasReservedMessage = true;
        var message = buffer.Slice(reader.Position, length);
        return compression == 0 ? ReserveForParsing(message) : ReserveForDecompression(message);
    }

    private OperationError? ReserveForParsing(in ReadOnlySequence<byte> message)
    {
        if (ParsedSize.Estimate(message, _type) is not { } parsedBytes)
        {
            return OperationError.Invalid(
                $"The message is not a valid {_type?.FullName ?? "request"}. It is malformed or has too many fields."
            );
        }

        var objectBytes = Math.Max(parsedBytes - message.Length, 0);
        return Reserve((CallMemory.CopiesPerMessage * message.Length) + (CallMemory.SmallObjectWeight * objectBytes));
    }

    /// <summary>Decompresses a message on trial, because it can expand to a thousand times its size.</summary>
    private OperationError? ReserveForDecompression(in ReadOnlySequence<byte> message)
    {
        using var compressed = Create(message).AsStream();
        using Stream? expanded = context.Request.Headers["grpc-encoding"].ToString() switch
        {
            "gzip" => new GZipStream(compressed, CompressionMode.Decompress),
            "deflate" => new ZLibStream(compressed, CompressionMode.Decompress),
            _ => null,
        };
        if (expanded is null)
        {
            return null; // The gRPC library knows no other algorithm, and rejects the message.
        }

        using var buffer = MemoryPool<byte>.Shared.Rent(MaxMessageBytes + 1);
        try
        {
            var length = expanded.ReadAtLeast(buffer.Memory.Span, MaxMessageBytes + 1, throwOnEndOfStream: false);
            return length > MaxMessageBytes ? CreateTooLargeError() : ReserveForParsing(new(buffer.Memory[..length]));
        }
        catch (InvalidDataException)
        {
            return OperationError.Invalid("The message cannot be decompressed.");
        }
    }

    private OperationError CreateTooLargeError() =>
        new(OrdoErrorCode.Invalid, $"The message must be at most {MaxMessageBytes} bytes without compression.");

    private OperationError? Reserve(long bytes) => _memory.TryHoldRequest(bytes) ? null : FlowController.BusyError;
}
