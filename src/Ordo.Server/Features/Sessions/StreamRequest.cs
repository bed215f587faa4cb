using Ordo.Protocol.V1;
using Ordo.Server.FlowControl;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>One request of a <see cref="RequestStream"/>, translated into a command.</summary>
/// <remarks>
/// The operation that serves the unary call also validates this request, and creates its command and its reply. The
/// stream differs only in how it submits the command, because several requests can share a log entry.
/// </remarks>
internal abstract class StreamRequest(RequestItem item, Command command)
{
    /// <summary>The memory of a command with a name and a key, or of a reply with an error message.</summary>
    public const int BytesPerItem = 1024;

    /// <summary>The memory of the longest formatted number, as a string and on the wire.</summary>
    private const int BytesPerNumber = 400;

    private const string OwnSessionMessage =
        "An item cannot have a session of its own. Set the session_id of the ExecuteRequest instead.";

    public ulong Number { get; } = item.RequestNumber;

    public ulong Nonce { get; } = item.Nonce;

    public Command Command => command;

    /// <summary>How much memory the request holds until its reply has been sent.</summary>
    public long Bytes { get; set; } = EstimateBytes(item, command);

    /// <summary>Why the request is invalid, or null. The command checks its own fields when it is submitted.</summary>
    public string? Violation { get; private init; }

    public static StreamRequest From(RequestItem item) =>
        item switch
        {
            { Next: { } next } => Create(item, next, next.Fence, SequenceOperations.Next, static reply =>
                new() { Next = reply }
            ),
            { NextGroup: { } group } => GroupRequest.Create(item, group),
            { Publish: { } publish } => Create(item, publish, publish.Fence, MessageOperations.Publish, static reply =>
                new() { Publish = reply }
            ),
            { AcquireLock: { } acquire } => Create(item, acquire, acquire.Fence, LockOperations.Acquire, static reply =>
                new() { AcquireLock = reply }
            ),
            _ => Create(item, item.ReleaseLock, item.ReleaseLock.Fence, LockOperations.Release, static reply =>
                new() { ReleaseLock = reply }
            ),
        };

    public abstract ResponseItem ToReply(in CommandResult result);

    public ResponseItem ToReply(OperationError error) => new() { RequestNumber = Number, Problem = error.ToProblem() };

    /// <inheritdoc cref="CommandOperation{TRequest, TReply}.FindUndo"/>
    public abstract Command? FindUndo(in CommandResult result);

    private static TypedRequest<TRequest, TReply> Create<TRequest, TReply>(
        RequestItem item,
        TRequest request,
        Fence? fence,
        CommandOperation<TRequest, TReply> operation,
        Func<TReply, ResponseItem> toItem
    )
        where TRequest : class, new()
        where TReply : class, new() =>
        new(item, operation.ToCommand(request).WithFence(fence), request, operation, toItem)
        {
            Violation = ValidateItem(item) ?? operation.Validate?.Invoke(request),
        };

    /// <summary>Rejects the fields that only a unary call may have.</summary>
    private static string? ValidateItem(RequestItem item) =>
        item switch
        {
            { Next.Session: not null } or { Publish.Session: not null } or { ReleaseLock.Session: not null } =>
                OwnSessionMessage,
            { AcquireLock.Wait: not null } =>
                "An item cannot wait for a lock. Set enqueue, and then call GetLockGrant.",
            _ => null,
        };

    private static long EstimateBytes(RequestItem item, Command command) =>
        item switch
        {
            { Publish: { } publish } => BytesPerItem
                + (CallMemory.CopiesPerMessage * command.PayloadSizeBytes)
                + MessageOperations.EstimateObjectBytes(publish),
            { NextGroup: { } group } => BytesPerItem
                * Math.Clamp(group.Requests.Count, 1, NextGroupCommand.MaxRequests),
            { Next: { HasDate: true } next } => BytesPerItem
                + (BytesPerNumber * Math.Min(next.Count, RegisterCommand.MaxNumbersPerCommand)),
            _ => BytesPerItem + (CallMemory.CopiesPerMessage * command.PayloadSizeBytes),
        };

    /// <summary>Several requests for the operation <see cref="SequenceOperations.Next"/>, as one command.</summary>
    private sealed class GroupRequest(RequestItem item, NextGroupCommand group) : StreamRequest(item, group)
    {
        public static GroupRequest Create(RequestItem item, NextGroupRequest group)
        {
            // One request beyond the limit is enough for the command to be rejected.
            var commands = new Command[Math.Min(group.Requests.Count, NextGroupCommand.MaxRequests + 1)];
            string? violation = null;
            for (var i = 0; i < commands.Length; i++)
            {
                var request = group.Requests[i];
                commands[i] = SequenceOperations.Next.ToCommand(request).WithFence(request.Fence);
                violation ??= request.Session is null ? SequenceOperations.Next.Validate!(request) : OwnSessionMessage;
            }

            return new GroupRequest(item, new NextGroupCommand(commands)) { Violation = violation };
        }

        public override ResponseItem ToReply(in CommandResult result)
        {
            if (result.Payload is not GroupResults results)
            {
                return ToReply(CommandErrors.FromResult(result, Command));
            }

            var reply = new NextGroupResponse();
            var next = 0;
            foreach (var run in results.Results)
            {
                reply.Results.Add(
                    run.Status == CommandStatus.Ok
                        ? new NextGroupResult { Next = SequenceMapper.ToNextResponse(group.TargetName, run) }
                        : new NextGroupResult
                        {
                            Problem = CommandErrors.FromResult(run, group.Requests[next]).ToProblem(),
                        }
                );
                next += NextGroupCommand.CountRequests(run);
            }

            return new ResponseItem { RequestNumber = Number, NextGroup = reply };
        }

        public override Command? FindUndo(in CommandResult result) => null;
    }

    private sealed class TypedRequest<TRequest, TReply>(
        RequestItem item,
        Command command,
        TRequest request,
        CommandOperation<TRequest, TReply> operation,
        Func<TReply, ResponseItem> toItem
    ) : StreamRequest(item, command)
        where TRequest : class, new()
        where TReply : class, new()
    {
        public override ResponseItem ToReply(in CommandResult result)
        {
            var reply =
                result.Status == CommandStatus.Ok
                    ? operation.ToReply(request, result)
                    : CommandErrors.FromResult(result, Command);
            if (reply.IsError)
            {
                return ToReply(reply.Error);
            }

            var response = toItem(reply.Value);
            response.RequestNumber = Number;
            return response;
        }

        public override Command? FindUndo(in CommandResult result) =>
            result.Status == CommandStatus.Ok ? operation.FindUndo(request, result) : null;
    }
}
