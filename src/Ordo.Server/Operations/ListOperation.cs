using Google.Protobuf;
using Ordo.Protocol.V1;
using Ordo.Server.Access;
using Ordo.StateMachine;

namespace Ordo.Server.Operations;

/// <summary>An operation that reads one page of the sequences, topics or locks that the caller may read.</summary>
/// <remarks>
/// The read seeks to each permitted prefix instead of filtering all names. A search that skips many names is split
/// into several reads, so that it never blocks the event loop for long.
/// </remarks>
/// <typeparam name="TRequest">A request with the fields after, limit, prefix and contains.</typeparam>
/// <typeparam name="TRow">An item in the state.</typeparam>
/// <typeparam name="TItem">An item in the reply.</typeparam>
/// <typeparam name="TReply">A reply with the items and next_after.</typeparam>
internal sealed class ListOperation<TRequest, TRow, TItem, TReply> : UnaryOperation<TRequest, TReply>
    where TRequest : class
    where TItem : class
    where TReply : class, IMessage
{
    /// <summary>
    /// The most names that one read examines. This many take a fraction of a millisecond, so a read does not hold up
    /// the event loop.
    /// </summary>
    private const int MaxRowsPerRead = 500;

    /// <summary>Lazily enumerates the rows whose names sort after a text, in ordinal order.</summary>
    public required Func<TRequest, IStateView, string, IEnumerable<TRow>> EnumerateAfter { get; init; }

    public required Func<TRow, string> GetName { get; init; }

    /// <summary>Describes a row. It runs on the event loop, so it must be quick.</summary>
    public required Func<TRow, IStateView, OperationCall, TItem> ToItem { get; init; }

    /// <summary>Applies the filters that do not concern the name.</summary>
    public Func<TRequest, TItem, IStateView, bool> Matches { get; init; } = static (_, _, _) => true;

    /// <summary>Runs before the first read of a valid request, and can reject it.</summary>
    public Func<TRequest, OperationCall, ValueTask<OperationError?>>? Prepare { get; init; }

    public required Func<Page<TItem>, TReply> ToReply { get; init; }

    public override Permission Permission => Permission.None;

    protected override async ValueTask<OperationResult<TReply>> ExecuteCoreAsync(TRequest request, OperationCall call)
    {
        if ((await CheckRequestAsync(request, call, Permission, target: "") ?? ValidateNames(request)) is { } rejection)
        {
            return rejection;
        }

        if (Prepare is not null && await Prepare(request, call) is { } error)
        {
            return error;
        }

        var size = Page.GetSize(GetField<uint>(request, "limit"));
        var after = GetField<string>(request, "after")!;
        var level = GetLevel(request);
        var items = new List<TItem>();
        do
        {
            var part = await call.ReadAsync<Page<TItem>>(Permission, name: "", level, state =>
                ReadPart(request, after, size - items.Count, state, call)
            );
            if (part.IsError)
            {
                return part.Error;
            }

            items.AddRange(part.Value.Items);
            after = part.Value.NextAfter;

            // Only the first part needs the requested read level. This member's state only moves forward, so a local
            // read of a later part is at least as new as the first.
            level = ReadLevel.Local;
        } while (after.Length > 0 && items.Count < size && !call.Cancellation.IsCancellationRequested);

        return ToReply(new Page<TItem>(items, after)).WithoutEmptyFields();
    }

    private OperationError? ValidateNames(TRequest request)
    {
        foreach (var field in (string[])["after", "prefix"])
        {
            if (
                GetField<string>(request, field) is { Length: > 0 } text
                && ResourceNameRules.Validate(text, field) is not null
            )
            {
                return OperationError.Invalid(
                    $"Invalid {field} {ClientInputText.QuoteAndTruncate(text)}. Use up to "
                        + $"{ResourceNameRules.MaxLength} letters, digits, '.', '_', ':' or '-'."
                );
            }
        }

        return null;
    }

    private Page<TItem> ReadPart(TRequest request, string after, int maxItems, IStateView state, OperationCall call)
    {
        var prefix = GetField<string>(request, "prefix")!;
        var search = GetField<string>(request, "contains")!;
        var rows = GetReadablePrefixes(call.Caller, state)
            .SelectMany(permitted => EnumerateWithin(request, permitted, prefix, after, state));
        var items = new List<TItem>();
        var lastName = "";
        foreach (var (index, row) in rows.Index())
        {
            if (items.Count == maxItems || index == MaxRowsPerRead)
            {
                return new(items, NextAfter: lastName);
            }

            lastName = GetName(row);

            // Reserved names, such as that of the audit log, need their own permission check. A short prefix, such as
            // the empty one, matches them but does not grant access to them.
            var isSelected =
                lastName.Contains(search, StringComparison.OrdinalIgnoreCase)
                && (
                    !AuditRules.IsReserved(lastName)
                    || state.AccessControl.IsAllowed(call.Caller.Principal, Permission.Read, lastName)
                );
            var item = isSelected ? ToItem(row, state, call) : null;
            if (item is not null && Matches(request, item, state))
            {
                items.Add(item);
            }
        }

        return new(items, NextAfter: "");
    }

    /// <summary>
    /// Returns the prefixes that the caller may read. They come from the same state as the listed names, so a user
    /// cannot see a name that was created after the user's permission was revoked.
    /// </summary>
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

    private IEnumerable<TRow> EnumerateWithin(
        TRequest request,
        string permittedPrefix,
        string requestedPrefix,
        string after,
        IStateView state
    )
    {
        var prefix = requestedPrefix.StartsWith(permittedPrefix, StringComparison.Ordinal)
            ? requestedPrefix
            : permittedPrefix;
        if (!prefix.StartsWith(requestedPrefix, StringComparison.Ordinal))
        {
            return [];
        }

        if (string.CompareOrdinal(after, prefix) < 0)
        {
            // Start right before the prefix. For "b", this is "a~", because '~' sorts after all characters of names.
            after = $"{prefix[..^1]}{(char)(prefix[^1] - 1)}~";
        }

        return EnumerateAfter(request, state, after)
            .TakeWhile(item => GetName(item).StartsWith(prefix, StringComparison.Ordinal));
    }
}
