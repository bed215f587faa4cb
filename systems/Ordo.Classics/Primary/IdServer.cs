using System.Net;
using Ordo.Classics.Hosting;
using Ordo.Client;
using Ordo.CommandLine;

namespace Ordo.Classics.Primary;

/// <summary>One of the servers (specs/s02 §2), which all give ids and hold the same last one.</summary>
/// <remarks>
/// A request is a message of the topic and its offset the id, so that no two requests can get one id, whoever fails.
/// </remarks>
internal sealed class IdServer
{
    public const string GetId = "get_id";

    /// <summary>Requests that are kept for servers that are behind.</summary>
    private static readonly TopicLimits Kept = new(MaxMessages: 100_000);

    private readonly int _number;
    private readonly Action<string> _log;
    private readonly TopicServer<long> _ids;

    /// <param name="number">1 is the primary.</param>
    public IdServer(int number, ITopic ids, Action<string> log)
    {
        (_number, _log) = (number, log);
        _ids = new TopicServer<long>(ids, Update, log);
    }

    /// <summary>Serves clients until told to stop.</summary>
    /// <exception cref="CommandException">The port is taken, or is none of this machine.</exception>
    public async Task RunAsync(PrimaryConfig config, CancellationToken stop)
    {
        var ids = await _ids.JoinAsync(Kept, stop);
        await using var port = await XmlRpcPort.ListenAsync(
            new IPEndPoint(config.Host, config.ClientPortOf(_number)),
            GetId,
            async () => XmlRpc.Int(await GetIdAsync()),
            stop
        );
        _log($"SERVER {_number} CAN HANDLE CLIENT REQUESTS ON {config.Address}:{config.ClientPortOf(_number)}");
        if (_number == 1)
        {
            _log("Primary server got details of all other servers");
        }

        foreach (var other in _number == 1 ? Enumerable.Range(2, config.Servers - 1) : [])
        {
            _log($"Primary Server created an connection to server {other}");
        }

        _log($"Server {_number} is READY");
        await _ids.FollowAsync(new TopicPlace(ids.Last + 1, ids.Id), mayMiss: true, stop);
    }

    private async Task<long> GetIdAsync()
    {
        _log($"Server {_number} received get_id() request");
        return await _ids.AskAsync($"{_number}");
    }

    private long Update(TopicMessage request)
    {
        if (_number == 1 && request.Text != "1")
        {
            _log($"Primary server received an message from server {request.Text}");
        }

        _log($"Updated id from {request.Offset - 1} to {request.Offset} on server {_number}");
        return request.Offset;
    }
}
