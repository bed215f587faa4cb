import uuid

from django.core.validators import MinValueValidator
from django.db import models
from django.utils import timezone


class Invoice(models.Model):
    customer = models.CharField(max_length=100)
    issued_on = models.DateField(default=timezone.localdate)
    # The idempotency key is random, because a restored database would reuse its primary keys.
    number_key = models.UUIDField(default=uuid.uuid4, unique=True, editable=False)
    # The number is null from the commit until numbering.assign_number has stored it.
    number = models.CharField(max_length=200, null=True, blank=True, unique=True, editable=False)


class Line(models.Model):
    invoice = models.ForeignKey(Invoice, on_delete=models.PROTECT)
    amount = models.DecimalField(max_digits=12, decimal_places=2, validators=[MinValueValidator(0)])
