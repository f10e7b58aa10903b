zabd_folder(zabd_sasl LINK zabd_base sasl2 gssapi_krb5)
