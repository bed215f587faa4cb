using System;
using System.Collections.Generic;
using Ordo.Primitives;

namespace Ordo.StateMachine;

/// <summary>The fields of one request for numbers, read from an encoded command without creating an object.</summary>
internal interface INumberRequest<TSelf>
    where TSelf : struct, INumberRequest<TSelf>
{
    int Count { get; }

    EncodedKey Key { get; }

    static abstract TSelf Read(ref ByteReader fields);

    /// <summary>Checks the fields other than <see cref="Count"/> and <see cref="Key"/>.</summary>
    bool IsValid();

    /// <summary>Returns whether one result can describe the numbers of both requests.</summary>
    bool CanShareRunWith(in TSelf other);

    Command ToCommand(string name, ReadOnlySpan<byte> fields);
}

/// <summary>A module that issues numbers, which are plain IDs or document numbers.</summary>
internal interface INumberIssuer<TRequest>
{
    /// <inheritdoc cref="HistoryModule.FindKnownKeys"/>
    ulong FindKnownKeys(in EncodedCommand command, ReadOnlySpan<KeyDigest> keys, long timeMs);

    /// <summary>Returns the answer to a request whose key is in use, or null if the request has no such key.</summary>
    CommandResult? ReplayOrRejectKeyReuse(in EncodedCommand command, in TRequest request, CommandContext context);

    /// <summary>Issues consecutive numbers to all requests of a run, or rejects the run and changes nothing.</summary>
    /// <param name="run">
    /// Requests whose keys are new and distinct. If there are several, each is for one number.
    /// </param>
    CommandResult Issue(in EncodedCommand command, ReadOnlySpan<TRequest> run, CommandContext context);
}

/// <summary>
/// Validates, decodes and executes a command for numbers. The command is one request or a
/// <see cref="NextGroupCommand"/>, and the same code serves both.
/// </summary>
internal sealed class NumberRequests<TRequest>(INumberIssuer<TRequest> issuer)
    where TRequest : struct, INumberRequest<TRequest>
{
    private readonly TRequest[] _buffer = new TRequest[NextGroupCommand.MaxRequests];

    public static CommandDefinition Define(byte kind) =>
        new CommandDefinition<Command>(kind, Permission.Write, Decode)
        {
            ValidateInPlace = IsValid,
            IsBatchable = true,
        };

    public CommandResult Execute(in EncodedCommand command, CommandContext context)
    {
        var reader = new ByteReader(command.Fields);
        var count = reader.ReadByte();
        var requests = _buffer.AsSpan(0, count);
        foreach (ref var request in requests)
        {
            request = TRequest.Read(ref reader);
        }

        if (count == 1)
        {
            // There is no run to find, so let the issuer look up the key directly.
            return ExecuteFirst(command, requests, usedKeys: 1, context);
        }

        var usedKeys = FindUsedKeys(command, requests, context.ClusterTimeMs);
        List<CommandResult> results = [];
        for (var next = 0; next < count; next += NextGroupCommand.CountRequests(results[^1]))
        {
            var result = ExecuteFirst(command, requests[next..], usedKeys >> next, context);
            results.Add(result with { IsTransient = false });
        }

        return CommandResult.Ok(new GroupResults(results));
    }

    private static bool IsValid(ReadOnlySpan<byte> name, ReadOnlySpan<byte> fields)
    {
        var reader = new ByteReader(fields);
        var count = reader.ReadByte();
        bool? hasKeys = null;
        for (var remaining = count; remaining > 0; remaining--)
        {
            var request = TRequest.Read(ref reader);
            var hasKey = request.Key.Digest is not null;
            hasKeys ??= hasKey;
            var isValid =
                !reader.HasFailed
                && (count == 1 ? request.Count > 0 : request.Count == 1)
                && hasKey == hasKeys
                && (!hasKey || IdempotencyKeyRules.IsValid(fields[request.Key.Range]))
                && request.IsValid();
            if (!isValid)
            {
                return false;
            }
        }

        return count is > 0 and <= NextGroupCommand.MaxRequests
            && reader.IsFullyConsumed
            && ResourceNameRules.IsValid(name);
    }

    private static Command Decode(string name, ref ByteReader reader)
    {
        var requests = new Command[reader.ReadByte()];
        for (var i = 0; i < requests.Length; i++)
        {
            requests[i] = TRequest.Read(ref reader).ToCommand(name, reader.Input);
        }

        return requests is [var single] ? single : new NextGroupCommand(requests);
    }

    /// <summary>Executes the first request, together with the following ones that can share its run.</summary>
    /// <param name="usedKeys">Bit i is set if the key of request i must be looked up, because it is not new.</param>
    private CommandResult ExecuteFirst(
        in EncodedCommand command,
        ReadOnlySpan<TRequest> requests,
        ulong usedKeys,
        CommandContext context
    )
    {
        if (HasUsedKey(0) && issuer.ReplayOrRejectKeyReuse(command, requests[0], context) is { } answer)
        {
            return answer;
        }

        var length = 1;
        while (length < requests.Length && !HasUsedKey(length) && requests[0].CanShareRunWith(requests[length]))
        {
            length++;
        }

        // A run can fail where its first request would succeed, for example if the quota has space for only one more
        // key. Each request must get the result that it would get on its own.
        var result = issuer.Issue(command, requests[..length], context);
        return result.Status == CommandStatus.Ok || length == 1
            ? result
            : issuer.Issue(command, requests[..1], context);

        bool HasUsedKey(int index) => (usedKeys & (1UL << index)) != 0;
    }

    /// <summary>Looks up all keys at once, which costs much less than a lookup for each.</summary>
    /// <remarks>
    /// A key that repeats an earlier one of the group also counts as used. It therefore ends the run, and is
    /// looked up again after the earlier request has stored it. The runs are part of the command's result, so all
    /// members must compute the same value here.
    /// </remarks>
    private ulong FindUsedKeys(in EncodedCommand command, ReadOnlySpan<TRequest> requests, long timeMs)
    {
        if (requests[0].Key.Digest is null)
        {
            return 0;
        }

        Span<KeyDigest> keys = stackalloc KeyDigest[requests.Length];
        var repeatedKeys = 0UL;
        for (var i = 0; i < keys.Length; i++)
        {
            keys[i] = requests[i].Key.Digest!.Value;
            repeatedKeys |= keys[..i].Contains(keys[i]) ? 1UL << i : 0;
        }

        return repeatedKeys | issuer.FindKnownKeys(command, keys, timeMs);
    }
}
