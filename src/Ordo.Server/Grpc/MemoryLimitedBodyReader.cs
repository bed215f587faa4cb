using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Ordo.Server.Grpc;

/// <summary>Counts the buffered part of a gRPC request against the <see cref="RequestMemoryLimiter"/>.</summary>
/// <remarks>
/// The gRPC library buffers a whole message before any service code runs. Without this reader, a client could hold a
/// nearly complete message on each of a thousand streams.
/// </remarks>
internal sealed class MemoryLimitedBodyReader(HttpContext context, RequestMemoryLimiter memory)
    : PipeReader,
        IRequestBodyPipeFeature,
        IDisposable
{
    private readonly PipeReader _inner = context.Request.BodyReader;
    private IDisposable? _memoryReservation;
    private SequencePosition _bufferStart;

    public PipeReader Reader => this;

    public static void Use(IApplicationBuilder app, RequestMemoryLimiter memory) =>
        app.Use(
            (context, next) =>
            {
                if (context.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is not null)
                {
                    var reader = new MemoryLimitedBodyReader(context, memory);
                    context.Response.RegisterForDispose(reader);
                    context.Features.Set<IRequestBodyPipeFeature>(reader);
                }

                return next(context);
            }
        );

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            return ReserveMemory(await _inner.ReadAsync(cancellationToken));
        }
        catch (Exception failure)
            when (failure is (IOException and not BadHttpRequestException) or ConnectionAbortedException)
        {
            // Kestrel can fail the read before it cancels the call. The gRPC library would then log a server error.
            throw new RpcException(new Status(StatusCode.Cancelled, failure.Message));
        }
    }

    public override bool TryRead(out ReadResult result)
    {
        var hasRead = _inner.TryRead(out result);
        if (hasRead)
        {
            ReserveMemory(result);
        }

        return hasRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!consumed.Equals(_bufferStart))
        {
            // gRPC has consumed a message, so release its memory reservation. The next read reserves memory for any
            // remaining bytes. Until then, HTTP/2 flow control limits how many bytes can be buffered.
            Dispose();
        }

        _inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => _inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => _inner.Complete(exception);

    public void Dispose()
    {
        _memoryReservation?.Dispose();
        _memoryReservation = null;
    }

    private ReadResult ReserveMemory(ReadResult result)
    {
        _bufferStart = result.Buffer.Start;
        if (result.Buffer.Length <= RequestMemoryLimiter.MaxBytesWithoutReservation)
        {
            return result;
        }

        // Reject large messages on anonymous endpoints (health checks and reflection). These endpoints never need them,
        // and unauthenticated clients must not be able to reserve memory.
        Dispose();
        _memoryReservation = context.GetEndpoint()!.Metadata.GetMetadata<IAllowAnonymous>() is not null
            ? null
            : memory.TryReserve(context.GetCaller().User, result.Buffer.Length);
        if (_memoryReservation is null)
        {
            _inner.AdvanceTo(result.Buffer.End);
            throw RequestMemoryLimiter.LimitReachedError.ToRpcException();
        }

        return result;
    }
}
