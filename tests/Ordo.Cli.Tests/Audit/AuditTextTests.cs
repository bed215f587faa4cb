using Google.Protobuf.WellKnownTypes;
using Ordo.Cli.Audit;
using Proto = Ordo.Protocol.V1;

namespace Ordo.Cli.Tests.Audit;

public sealed class AuditTextTests
{
    [Fact]
    public void Text_of_a_user_cannot_forge_a_field_or_a_line()
    {
        var record = new Proto.AuditRecord
        {
            Time = new Timestamp(),
            User = "eve",
            Action = "number.void",
            Name = "invoices",
            Details = { ["reason"] = "a\" id=1\n\e[2J" },
        };

        Assert.Equal(
            "1970-01-01T00:00:00.000Z  eve          number.void       invoices  reason=\"a\"\" id=1 \\u001b[2J\"",
            AuditText.Format(record)
        );
    }
}
