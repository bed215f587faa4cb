using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;

namespace Ordo.Server.Features;

/// <summary>The valid requests of a frame that share one log entry. Each of them gets its own result.</summary>
internal sealed class RequestBatch
{
    private readonly StreamRequest[] _requests;

    public RequestBatch(StreamRequest[] requests)
    {
        _requests = requests;
        if (requests is [var only])
        {
            (Command, Session) = (only.Command, only.Session);
        }
        else
        {
            Command = new BatchCommand(
                Array.ConvertAll(requests, static request => new BatchItem(request.Command, request.Session))
            );
        }
    }

    public ReadOnlySpan<StreamRequest> Requests => _requests;

    /// <summary>A <see cref="BatchCommand"/>, or the command of the only request.</summary>
    public Command Command { get; }

    /// <summary>Null for a <see cref="BatchCommand"/>, whose items have their own.</summary>
    public SessionRequestId? Session { get; }

    /// <summary>How much memory the requests hold until their replies have been sent.</summary>
    public long Bytes
    {
        get
        {
            long bytes = 0;
            foreach (var request in _requests)
            {
                bytes += request.Bytes;
            }

            return bytes;
        }
    }

    public ResponseItem[] ToReplies(in CommandResult result)
    {
        var replies = new ResponseItem[_requests.Length];
        for (var i = 0; i < replies.Length; i++)
        {
            replies[i] = _requests[i].ToReply(result.ForRequest(i));
        }

        return replies;
    }

    public ResponseItem[] ToReplies(OperationError error) =>
        Array.ConvertAll(_requests, request => request.ToReply(error));

    /// <inheritdoc cref="StreamRequest.FindUndo"/>
    public IEnumerable<Command> FindUndo(CommandResult result) =>
        _requests.Select((request, index) => request.FindUndo(result.ForRequest(index))).OfType<Command>();
}
