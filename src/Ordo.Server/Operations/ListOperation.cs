using Google.Protobuf.Reflection;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>An operation that reads one page of the sequences, topics or locks that the caller may read.</summary>
/// <remarks>
/// The read seeks to each permitted prefix instead of filtering all names. It therefore examines only the page and one
/// further name for each prefix, and a page that is not full is the last one.
/// </remarks>
internal sealed class ListOperation<TItem, TReply>(ServiceDescriptor service, string name)
    : UnaryOperation<ListRequest, TReply>(service, name)
    where TReply : class
{
    /// <summary>Lazily enumerates the items whose names sort after a text, in ordinal order.</summary>
    public required Func<IStateView, string, IEnumerable<TItem>> EnumerateAfter { get; init; }

    public required Func<TItem, string> GetName { get; init; }

    /// <summary>Creates the reply from a page. It runs on the event loop, so it must be quick.</summary>
    public required Func<IEnumerable<TItem>, IStateView, OperationCall, TReply> ToReply { get; init; }

    public override Permission Permission => Permission.None;

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(
        ListRequest request,
        OperationCall call
    )
    {
        if (await AdmitAsync(request, call, Permission, target: "") is { } rejection)
        {
            return rejection;
        }

        return await call.ReadAsync<TReply>(Permission, name: "", GetLevel(request), state =>
        {
            var page = GetReadablePrefixes(call.Caller, state)
                .SelectMany(prefix => EnumerateWithin(prefix, request, state))
                .Take(RequestFields.GetPageSize(request));
            return ToReply(page, state, call);
        });
    }

    /// <summary>Takes the permissions from the state that is listed, so that they are as new as the names.</summary>
    private static IReadOnlyList<string> GetReadablePrefixes(Caller caller, IStateView state)
    {
        var users = state.AccessControl.Users;
        if (caller == Caller.System || users.Count == 0)
        {
            return [""];
        }

        var userName = caller.User?.Name;
        return users.FirstOrDefault(user => user.Name == userName)?.GetReadablePrefixes() ?? [];
    }

    private IEnumerable<TItem> EnumerateWithin(string permittedPrefix, ListRequest request, IStateView state)
    {
        var prefix = request.Prefix.StartsWith(permittedPrefix, StringComparison.Ordinal)
            ? request.Prefix
            : permittedPrefix;
        if (!prefix.StartsWith(request.Prefix, StringComparison.Ordinal))
        {
            return [];
        }

        var after = request.After;
        if (string.CompareOrdinal(after, prefix) < 0)
        {
            // Start right before the prefix. For "b", this is "a~", because '~' sorts after all characters of names.
            after = $"{prefix[..^1]}{(char)(prefix[^1] - 1)}~";
        }

        return EnumerateAfter(state, after)
            .TakeWhile(item => GetName(item).StartsWith(prefix, StringComparison.Ordinal));
    }
}
