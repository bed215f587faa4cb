using System.Globalization;
using StackExchange.Redis;

namespace Ordo.Benchmarks.Interfaces.Drivers;

/// <summary>StackExchange.Redis as applications use it, with one shared connection and one command per call.</summary>
/// <remarks>The primary flushes each write. Unlike Ordo, it does not wait for a replica.</remarks>
internal sealed class ValkeyDriver(Inputs inputs, IDatabase database) : TaskDriver(inputs)
{
    private const string NextIdForKey = """
        local id = server.call('GET', KEYS[2])
        if not id then
            id = server.call('INCR', KEYS[1])
            server.call('SET', KEYS[2], id)
        end
        return id
        """;

    protected override Call? FindCall(string feature) =>
        feature switch
        {
            "ids" => call => database.StringIncrementAsync(call.Name),
            "keys" => async call =>
                (long)await database.ScriptEvaluateAsync(NextIdForKey, [call.Name, $"{call.Name}:{call.Input}"]),
            "publishing" => PublishAsync,
            "locks" => LockAsync,
            _ => null,
        };

    private async Task<long> PublishAsync(Request call)
    {
        var id = await database.StreamAddAsync(call.Name, "data", call.Input, messageId: "0-*");
        return long.Parse($"{id}".AsSpan("0-".Length), CultureInfo.InvariantCulture);
    }

    /// <remarks>Valkey has no fencing tokens, so 1 stands for success.</remarks>
    private async Task<long> LockAsync(Request call)
    {
        var isTaken = await database.LockTakeAsync(call.LockName, call.Index, TimeSpan.FromMinutes(1));
        return isTaken && await database.LockReleaseAsync(call.LockName, call.Index) ? 1 : 0;
    }
}
