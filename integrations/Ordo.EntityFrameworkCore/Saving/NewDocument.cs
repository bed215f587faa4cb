using System.Globalization;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.ChangeTracking;
using Ordo.Client;

namespace Ordo.EntityFrameworkCore;

/// <summary>An entity that is about to be inserted and needs a number. Creating it validates the entity.</summary>
internal sealed class NewDocument
{
    private readonly EntityEntry _entry;
    private readonly string? _series;
    private readonly ISequence _sequence;
    private DateOnly _date;

    private NewDocument(EntityEntry entry, NumberedProperty property)
    {
        _entry = entry;
        Property = property;
        Key = ReadKey();
        Number = (string?)entry.Property(property.Name).CurrentValue ?? "";
        _date = (DateOnly)ReadRequiredValue(property.DateProperty);
        _sequence = OrdoOptionsExtension.GetSequence(entry.Context, property.Sequence);
        if (property.SeriesProperty is not null)
        {
            _series = (string)ReadRequiredValue(property.SeriesProperty);
            _sequence = _sequence.WithSeries(_series);
        }
    }

    public NumberedProperty Property { get; }

    /// <summary>The idempotency key.</summary>
    public string Key { get; }

    /// <summary>The number of the entity, or an empty string if it has none.</summary>
    public string Number { get; private set; }

    /// <summary>The values that must agree with the register, as they are once the number is assigned.</summary>
    public (string Sequence, string Key, string Number, DateOnly Date, string? Series) RegisteredValues =>
        (Property.Sequence, Key, Number, _date, _series);

    public static List<NewDocument> FindAll(IEnumerable<EntityEntry> entries) =>
        [
            .. from entry in entries
            where entry.State == EntityState.Added
            from property in NumberedProperty.FindAll(entry.Metadata.GetProperties())
            select new NewDocument(entry, property),
        ];

    /// <summary>Gets the document's number from Ordo. This does not change the entity.</summary>
    public async Task<IdRange> RequestNumberAsync(CancellationToken cancellationToken) =>
        Number.Length == 0
            ? await _sequence.NextAsync(_date, Key, count: 1, cancellationToken).ConfigureAwait(false)
            : await ConfirmExistingNumberAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Writes the number and its date to the entity, and adds the claim that is inserted with it.</summary>
    public NumberClaim Assign(IdRange issued)
    {
        Number = issued.FormattedNumbers[0];
        _date = issued.DocumentDate!.Value;
        _entry.Property(Property.Name).CurrentValue = Number;
        _entry.Property(Property.DateProperty).CurrentValue = _date;
        var claim = new NumberClaim
        {
            Sequence = Property.Sequence,
            Number = Number,
            IdempotencyKey = Key,
        };
        _entry.Context.Add(claim);
        return claim;
    }

    /// <summary>
    /// Accepts a number that an earlier attempt left in the entity. Any other value was set by the application.
    /// Overwriting it would silently renumber imported documents, and keeping it would bypass the register.
    /// </summary>
    private async Task<IdRange> ConfirmExistingNumberAsync(CancellationToken cancellationToken)
    {
        var stored = await _sequence
            .GetByIdempotencyKeyAsync(Key, cancellationToken: cancellationToken)
            .ConfigureAwait(false);
        if (stored is { FormattedNumbers: [var number] } issued && number == Number && issued.Series == _series)
        {
            return issued;
        }

        throw Property.CreateError(
            $"The new entity already has the number '{Number}', which Ordo does not have for the key '{Key}'. "
                + "If the number was archived, clear it to get a new one. To import documents with their old "
                + "numbers, insert them with SQL."
        );
    }

    /// <summary>Joins the key's values with slashes. Percent-encoding keeps different values distinct.</summary>
    private string ReadKey()
    {
        var key = string.Join('/', Property.KeyProperties.Select(name => Uri.EscapeDataString(FormatKeyValue(name))));
        if (key.Length > NumberClaim.MaxKeyLength)
        {
            throw Property.CreateError(
                $"The key has {key.Length} characters after percent-encoding. Use at most {NumberClaim.MaxKeyLength}."
            );
        }

        return key;
    }

    private string FormatKeyValue(string name)
    {
        var value = ReadRequiredValue(name);
        if (_entry.Property(name).Metadata.GetValueConverter() is { } converter)
        {
            value = converter.ConvertToProvider(value);
        }

        return value switch
        {
            // A lone zero is an ID that nobody set. Beside other values, it can be a real one, such as an index.
            0 or 0L when Property.KeyProperties.Length == 1 => throw CreateMissingValueError(name),
            string or Guid or Enum or bool or byte or short or int or long or ushort or uint or ulong =>
                Convert.ToString(value, CultureInfo.InvariantCulture)!,
            DateOnly date => date.ToString("O", CultureInfo.InvariantCulture),
            _ => throw Property.CreateError(
                $"The key property {name} has the unsupported type {value?.GetType().Name}. Use a string, integer, "
                    + "Guid, enum, bool or DateOnly, or configure a value converter to one of them."
            ),
        };
    }

    private object ReadRequiredValue(string name)
    {
        var property = _entry.Property(name);
        if (property.IsTemporary)
        {
            throw Property.CreateError(
                $"The value of {name} is not known yet, because the database generates it in this SaveChanges call. "
                    + "Commit the related entity first, or use a value from the request."
            );
        }

        var value = property.CurrentValue;
        if (value is null or "" || value.Equals(Guid.Empty) || value.Equals(default(DateOnly)))
        {
            throw CreateMissingValueError(name);
        }

        return value;
    }

    private InvalidOperationException CreateMissingValueError(string name) =>
        Property.CreateError($"The entity has no value for {name}. Set it before you call SaveChanges.");
}
