using System.Collections.Concurrent;
using System.Net;
using Google.Protobuf.WellKnownTypes;
using Grpc.AspNetCore.Server;
using Grpc.Core;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Ordo.Protocol.V1;
using Role = Ordo.Protocol.V1.MemberRole;

namespace Ordo.Client.Tests.Fakes;

/// <summary>Specifies how a fake member handles a request on a stream.</summary>
internal enum NextIdRequestHandling
{
    /// <summary>Applies the request and replies.</summary>
    Apply,

    /// <summary>Applies the request but does not reply.</summary>
    ApplyWithoutReply,

    /// <summary>Ignores the request.</summary>
    Drop,

    /// <summary>Replies with "unavailable" without applying the request.</summary>
    ReplyUnavailable,

    /// <summary>Applies the request and replies with "outcome-unknown".</summary>
    ApplyAndReplyOutcomeUnknown,

    /// <summary>Applies the request and aborts the call before replying.</summary>
    ApplyAndDisconnect,
}

/// <summary>A gRPC server that acts as a member. The test controls how it handles each request.</summary>
internal sealed class FakeMember : IAsyncDisposable
{
    private readonly FakeCluster _cluster;
    private readonly int _memberId;
    private readonly ConcurrentDictionary<string, ConnectionContext> _openConnections = new();
    private WebApplication? _app;
    private int _totalAcceptedConnectionCount;
    private int _openStreamCount;
    private int _activeUnaryCallCount;

    private FakeMember(FakeCluster cluster, int id)
    {
        _cluster = cluster;
        _memberId = id;
    }

    public FakeCluster Cluster => _cluster;

    public int Port { get; private set; }

    public string Address => $"127.0.0.1:{Port}";

    /// <summary>Selects how each stream request is handled.</summary>
    public Func<RequestItem, NextIdRequestHandling> NextIdHandlingSelector { get; set; } =
        _ => NextIdRequestHandling.Apply;

    /// <summary>
    /// Receives the method name of each unary call. Returns an error to fail the call, or null to execute it.
    /// </summary>
    public Func<string, RpcException?> UnaryCallErrorSelector { get; set; } = _ => null;

    /// <summary>
    /// Returns a replacement reply after a stream request has been handled, or null to keep the normal reply.
    /// </summary>
    public Func<RequestItem, ResponseItem?> NextIdReplyOverride { get; set; } = _ => null;

    /// <summary>Receives the method name of each call. Returns the error of a proxy, or null for none.</summary>
    public Func<string, HttpStatusCode?> HttpErrorSelector { get; set; } = _ => null;

    /// <summary>The concurrent calls that one connection allows, from the next start of the server on.</summary>
    public int MaxStreams { get; set; } = 100;

    /// <summary>Delays a unary call until the returned task completes.</summary>
    public Func<string, Task> BeforeUnaryCallHook { get; set; } = _ => Task.CompletedTask;

    /// <summary>Delays the first message of a backup.</summary>
    public Func<Task> BeforeBackupHook { get; set; } = () => Task.CompletedTask;

    /// <summary>Called with the method name when a unary call arrives.</summary>
    public Action<string> OnUnaryCallReceived { get; set; } = _ => { };

    /// <summary>Called for each stream request after it has been handled and before the reply is sent.</summary>
    public Action<RequestItem> OnNextIdRequestReceived { get; set; } = _ => { };

    /// <summary>The method name and the <c>traceparent</c> header of every call.</summary>
    public ConcurrentQueue<(string Method, string? TraceParent)> ReceivedCalls { get; } = [];

    public List<int> RequestCountsPerReceivedFrame { get; } = [];

    /// <summary>The address of this member in replies to GetCluster, or null for its real address.</summary>
    public string? AdvertisedAddress { get; set; }

    public bool IsLearner { get; set; }

    /// <summary>Whether the member acts as if a proxy removed the cluster ID from each request.</summary>
    public bool IgnoresClusterId { get; set; }

    public int TotalAcceptedConnectionCount => Volatile.Read(ref _totalAcceptedConnectionCount);

    public int OpenConnectionCount => _openConnections.Count;

    public int OpenStreamCount => Volatile.Read(ref _openStreamCount);

    public int ActiveUnaryCallCount => Volatile.Read(ref _activeUnaryCallCount);

    public static Task<FakeMember> StartAsync(FakeCluster cluster, int id = 1, int? port = null) =>
        TestSetup.RetryOnSetupFailureAsync(async () =>
        {
            var member = new FakeMember(cluster, id) { Port = port ?? TestPortAllocator.AllocateTcp() };
            try
            {
                await member.StartGrpcServerAsync();
                cluster.Members.Add(member);
                return member;
            }
            catch (IOException failure) when (failure.InnerException is AddressInUseException)
            {
                throw new TestSetupException(failure.Message, failure);
            }
        });

    /// <summary>Starts or restarts the server on <see cref="Port"/>.</summary>
    public async Task StartGrpcServerAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => DisableTimeouts(kestrel.Limits));
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Limits.Http2.MaxStreamsPerConnection = MaxStreams);
        builder.WebHost.ConfigureKestrel(kestrel => kestrel.Listen(IPAddress.Loopback, Port, listen =>
            {
                listen.Protocols = HttpProtocols.Http2;
                listen.Use(next =>
                    async connection =>
                    {
                        Interlocked.Increment(ref _totalAcceptedConnectionCount);
                        _openConnections.TryAdd(connection.ConnectionId, connection);
                        await next(connection);
                        _openConnections.TryRemove(connection.ConnectionId, out _);
                    }
                );
            }));
        builder
            .Services.AddSingleton(new FakeClusterService(this))
            .AddSingleton(new FakeSequencesService(this))
            .AddSingleton(new FakeLeasesService(this))
            .AddSingleton(new FakeSessionsService(this))
            .AddGrpc();
        var app = builder.Build();
        app.Use(
            (http, next) =>
            {
                var method = http.Request.Path.Value!.Split('/')[^1];
                ReceivedCalls.Enqueue((method, http.Request.Headers.TraceParent));
                if (HttpErrorSelector(method) is { } status)
                {
                    http.Response.StatusCode = (int)status;
                    return Task.CompletedTask;
                }

                // A member has its own text for an unknown rpc, by which the client tells it from a proxy.
                if (http.GetEndpoint()?.Metadata.GetMetadata<GrpcMethodMetadata>() is null)
                {
                    http.Response.ContentType = "application/grpc";
                    http.Response.Headers["grpc-status"] = $"{(int)StatusCode.Unimplemented}";
                    http.Response.Headers["grpc-message"] = $"There is no method {http.Request.Path}.";
                    return Task.CompletedTask;
                }

                return next(http);
            }
        );
        app.MapGrpcService<FakeClusterService>();
        app.MapGrpcService<FakeLeasesService>();
        app.MapGrpcService<FakeSequencesService>();
        app.MapGrpcService<FakeSessionsService>();
        try
        {
            await app.StartAsync();
        }
        catch
        {
            await app.DisposeAsync();
            throw;
        }

        _app = app;
    }

    /// <summary>Stops the server immediately and aborts its connections.</summary>
    public async Task StopAsync()
    {
        if (Interlocked.Exchange(ref _app, null) is { } app)
        {
            using var noGracePeriod = new CancellationTokenSource();
            await noGracePeriod.CancelAsync();
            await app.StopAsync(noGracePeriod.Token);
            await app.DisposeAsync();
        }
    }

    /// <summary>Aborts all connections but keeps listening.</summary>
    public void AbortConnections()
    {
        foreach (var connection in _openConnections.Values)
        {
            connection.Abort();
        }
    }

    public async ValueTask DisposeAsync() => await StopAsync();

    /// <summary>Kestrel measures these limits with the system clock.</summary>
    private static void DisableTimeouts(KestrelServerLimits limits)
    {
        limits.MinRequestBodyDataRate = null;
        limits.MinResponseDataRate = null;
        limits.RequestHeadersTimeout = Timeout.InfiniteTimeSpan;
    }

    private void CheckClusterId(ServerCallContext call)
    {
        var id = IgnoresClusterId ? null : call.RequestHeaders.GetValue("ordo-cluster-id");
        if (id is not null && Guid.Parse(id) != _cluster.ClusterId)
        {
            throw FakeCluster.CreateRpcException(OrdoErrorCode.ClusterMismatch);
        }
    }

    private async Task<T> HandleUnaryCallAsync<T>(ServerCallContext call, Func<T> createReply)
    {
        var method = call.Method[(call.Method.LastIndexOf('/') + 1)..];
        Interlocked.Increment(ref _activeUnaryCallCount);
        try
        {
            OnUnaryCallReceived(method);
            await BeforeUnaryCallHook(method).WaitAsync(call.CancellationToken);
            CheckClusterId(call);
            return UnaryCallErrorSelector(method) is { } failure ? throw failure : createReply();
        }
        finally
        {
            Interlocked.Decrement(ref _activeUnaryCallCount);
        }
    }

    private Cluster GetCluster()
    {
        var status = new Cluster
        {
            Responder = (uint)_memberId,
            Term = 7,
            Backend = new Backend { Name = "raft", Healthy = _cluster.LeaderId != 0 },
            Members =
            {
                _cluster.Members.Select(member => new Member
                {
                    Id = (uint)member._memberId,
                    Role = member._memberId == _cluster.LeaderId ? Role.Leader : Role.Follower,
                    Term = member._memberId == _cluster.StaleMemberId ? 6 : 7,
                    Voter = !member.IsLearner,
                    Learner = member.IsLearner,
                    Address = member.AdvertisedAddress ?? member.Address,
                }),
            },
        };
        if (_cluster.IsInitialized)
        {
            status.Id = _cluster.ClusterId.ToString();
        }

        if (_cluster.LeaderId != 0)
        {
            status.Leader = (uint)_cluster.LeaderId;
        }

        return status;
    }

    private async Task HandleNextIdStreamAsync(
        IAsyncStreamReader<ExecuteRequest> requests,
        IServerStreamWriter<ExecuteResponse> replies,
        ServerCallContext call
    )
    {
        CheckClusterId(call);
        Interlocked.Increment(ref _openStreamCount);
        try
        {
            while (await requests.MoveNext())
            {
                var frame = requests.Current;
                var replyFrame = new ExecuteResponse();
                lock (RequestCountsPerReceivedFrame)
                {
                    RequestCountsPerReceivedFrame.Add(frame.Items.Count);
                }

                foreach (var item in frame.Items)
                {
                    if (HandleNextIdRequest(frame, item, call) is { } reply)
                    {
                        replyFrame.Items.Add(reply);
                    }
                }

                // Even an empty frame would restart the client's stall timeout.
                if (replyFrame.Items.Count > 0)
                {
                    await replies.WriteAsync(replyFrame);
                }
            }
        }
        finally
        {
            Interlocked.Decrement(ref _openStreamCount);
        }
    }

    private ResponseItem? HandleNextIdRequest(ExecuteRequest frame, RequestItem item, ServerCallContext call)
    {
        var behavior = NextIdHandlingSelector(item);
        var reply = behavior is NextIdRequestHandling.Drop or NextIdRequestHandling.ReplyUnavailable
            ? null
            : _cluster.ApplyStreamRequest(frame.SessionId, frame.LowestPending, item);
        OnNextIdRequestReceived(item);
        if (behavior == NextIdRequestHandling.ApplyAndDisconnect)
        {
            call.GetHttpContext().Abort();
        }

        return NextIdReplyOverride(item)
            ?? behavior switch
            {
                NextIdRequestHandling.Apply => reply,
                NextIdRequestHandling.ReplyUnavailable => FakeCluster.CreateErrorReply(item, OrdoErrorCode.Unavailable),
                NextIdRequestHandling.ApplyAndReplyOutcomeUnknown => FakeCluster.CreateErrorReply(
                    item,
                    OrdoErrorCode.OutcomeUnknown
                ),
                _ => null,
            };
    }

    private sealed class FakeClusterService(FakeMember member) : ClusterService.ClusterServiceBase
    {
        public override Task<Cluster> GetCluster(GetClusterRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, member.GetCluster);

        public override async Task Backup(
            BackupRequest request,
            IServerStreamWriter<BackupResponse> responseStream,
            ServerCallContext context
        )
        {
            await member.BeforeBackupHook().WaitAsync(context.CancellationToken);
            var chunk = new BackupResponse { Data = Google.Protobuf.ByteString.CopyFromUtf8("backup") };
            await responseStream.WriteAsync(chunk, context.CancellationToken);
        }

        public override Task<Empty> RemoveMember(RemoveMemberRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () => new Empty());
    }

    private sealed class FakeLeasesService(FakeMember member) : LeaseService.LeaseServiceBase
    {
        private readonly FakeCluster _cluster = member._cluster;

        public override Task<Lease> CreateLease(CreateLeaseRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () => _cluster.CreateLease(request.Ttl));

        public override Task<BatchKeepAliveResponse> BatchKeepAlive(
            BatchKeepAliveRequest request,
            ServerCallContext context
        ) =>
            member.HandleUnaryCallAsync(context, () =>
                new BatchKeepAliveResponse { RenewedIds = { request.Ids.Where(_cluster.Leases.ContainsKey) } }
            );

        public override Task<Empty> DeleteLease(DeleteLeaseRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () =>
                _cluster.Leases.TryRemove(request.Id, out _)
                    ? new Empty()
                    : throw FakeCluster.CreateRpcException(OrdoErrorCode.LeaseNotFound)
            );
    }

    private sealed class FakeSessionsService(FakeMember member) : SessionService.SessionServiceBase
    {
        private readonly FakeCluster _cluster = member._cluster;

        public override Task<CreateSessionResponse> CreateSession(
            CreateSessionRequest request,
            ServerCallContext context
        ) => member.HandleUnaryCallAsync(context, () => new CreateSessionResponse { Id = _cluster.OpenSession() });

        public override Task<Empty> DeleteSession(DeleteSessionRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () =>
                _cluster.EndSession(request.Id)
                    ? new Empty()
                    : throw FakeCluster.CreateRpcException(OrdoErrorCode.NotFound)
            );

        public override Task<Empty> AcknowledgeResponses(AcknowledgeResponsesRequest request, ServerCallContext context)
        {
            _cluster.AcknowledgedNumbersBySessionId[request.Id] = request.LowestPending;
            return Task.FromResult(new Empty());
        }

        public override Task Execute(
            IAsyncStreamReader<ExecuteRequest> requestStream,
            IServerStreamWriter<ExecuteResponse> responseStream,
            ServerCallContext context
        ) => member.HandleNextIdStreamAsync(requestStream, responseStream, context);
    }

    private sealed class FakeSequencesService(FakeMember member) : SequenceService.SequenceServiceBase
    {
        private readonly FakeCluster _cluster = member._cluster;

        public override Task<NextResponse> Next(NextRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () => new NextResponse
                {
                    First = 1,
                    Last = 1,
                    Step = 1,
                });

        public override Task<Sequence> CreateSequence(CreateSequenceRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () =>
                _cluster.ApplyWriteOnceInSession(request.Session, () => _cluster.CreateSequence(request))
            );

        public override Task<Sequence> UpdateSequence(UpdateSequenceRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () =>
                _cluster.ApplyWriteOnceInSession(request.Session, () => _cluster.UpdateSequence(request))
                ?? throw CreateNotFoundException()
            );

        public override Task<Empty> DeleteSequence(DeleteSequenceRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () =>
                _cluster.ApplyWriteOnceInSession(request.Session, () =>
                    _cluster.DeleteSequence(request.Name) ? new Empty() : throw CreateNotFoundException()
                )
            );

        public override Task<Sequence> GetSequence(GetSequenceRequest request, ServerCallContext context) =>
            member.HandleUnaryCallAsync(context, () =>
                _cluster.FindSequence(request.Name) ?? throw CreateNotFoundException()
            );

        public override Task<ListSequencesResponse> ListSequences(
            ListSequencesRequest request,
            ServerCallContext context
        ) => member.HandleUnaryCallAsync(context, () => new ListSequencesResponse());

        private static RpcException CreateNotFoundException() =>
            FakeCluster.CreateRpcException(OrdoErrorCode.SequenceNotFound);
    }
}
