using System;
using System.Collections.Generic;
using System.Linq;
using Ordo.Machine;

namespace Ordo.State;

/// <summary>Who may do what. While nobody is in it, everybody may do everything.</summary>
public sealed class AccessTable : IStateFeature
{
    private const int MaxUsers = 1000;

    private readonly ContentHash _content;

    internal AccessTable(ContentHash content) => _content = content;

    /// <summary>By name. Each change makes a new list, so that other threads may keep one.</summary>
    public IReadOnlyList<AccessUser> Users { get; private set; } = [];

    CommandResult IStateFeature.Execute(in CommandView command, Moment now)
    {
        var fields = command.Fields;
        var asked = SetAccessCommand.Read(command.Kind, ref fields);
        if (asked.OnlyFirst && Users.Count > 0)
        {
            return CommandResult.Of(CommandStatus.Ok) with { Existed = true };
        }

        var before = Users.FirstOrDefault(user => user.Name == asked.Name);
        var others = Users.Where(user => user != before).ToList();
        if (asked.Rules.Count == 0 && before is null)
        {
            return CommandResult.Of(CommandStatus.NotFound);
        }

        var user = asked.User with
        {
            Digest = asked.Digest.IsEmpty && before is not null ? before.Digest : asked.Digest,
        };
        List<AccessUser> after = asked.Rules.Count == 0 ? others : [.. others, user];
        if (after.Count > MaxUsers || !after.Exists(one => one.IsAdmin))
        {
            return CommandResult.Of(after.Count > MaxUsers ? CommandStatus.AccessFull : CommandStatus.NoAdmin);
        }

        Put(after);
        return CommandResult.Of(CommandStatus.Ok) with { Existed = before is not null };
    }

    void IStateFeature.Sweep(long timeMs) { }

    bool IStateFeature.TryFindAnswer(Command command, ulong digest, long timeMs, out CommandResult result)
    {
        result = default;
        return false;
    }

    void IStateFeature.Capture(ICollection<IImagePart> parts)
    {
        if (Users.Count > 0)
        {
            parts.Add(new Image(Users));
        }
    }

    bool? IStateFeature.TryLoad(RecordKind kind, ref ByteReader fields, ReadOnlySpan<byte> record, Moment now)
    {
        if (kind != RecordKind.Access)
        {
            return null;
        }

        var user = AccessUser.Read(ref fields);
        if (fields.Failed || (Users.Count > 0 && string.CompareOrdinal(Users[^1].Name, user.Name) >= 0))
        {
            return false;
        }

        Put([.. Users, user]);
        return true;
    }

    private void Put(IEnumerable<AccessUser> users)
    {
        foreach (var user in Users)
        {
            _content.Remove(new Row(user));
        }

        Users = [.. users.OrderBy(user => user.Name, StringComparer.Ordinal)];
        foreach (var user in Users)
        {
            _content.Add(new Row(user));
        }
    }

    private readonly record struct Row(AccessUser User) : IRecord
    {
        public void WriteTo(ByteWriter writer)
        {
            writer.Byte((byte)RecordKind.Access);
            User.WriteTo(writer);
        }
    }

    private sealed class Image(IReadOnlyList<AccessUser> users) : IImagePart
    {
        public RecordKind Kind => RecordKind.Access;

        public void WriteTo(ImageWriter writer)
        {
            foreach (var user in users)
            {
                writer.Record(new Row(user));
            }
        }
    }
}
