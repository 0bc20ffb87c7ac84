# For the script of an export, which has the stand-in of the accounts' password.
services:
  accounts:
    command: [karrio, shell, --command, "for name in ('alice', 'bob'): User.objects.create_user(email=name + '@example.com', password='Simulated-Secr02')"]
